using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Http.Elasticsearch;
using ActorBroker.Connectors.Jdbc.Sink;
using ActorBroker.Connectors.MySql;
using ActorBroker.Connectors.Tests.Http;
using ActorBroker.Connectors.Tests.Jdbc;
using ActorBroker.Connectors.Tests.Storage;
using ActorBroker.Harness.Servers;
using MySqlConnector;
using static ActorBroker.Connectors.Tests.Http.SinkSetup;

namespace ActorBroker.Connectors.Tests.Matrix;

/// <summary>Sends MySQL's types from the binlog through every converter into the sinks that convert them.</summary>
[Trait("Category", "Server")]
[Collection(nameof(OpenSearchFixture))]
public sealed class MySqlTypeMatrixTests(OpenSearchFixture search, MatrixServers servers) : IAsyncLifetime
{
    private static readonly HttpClient Client = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>The last item is whether the value can be read only with its schema's name or scale.</summary>
    private static readonly (string Name, string Type, string Ordinary, string Extreme, bool NeedsSchema)[] Columns =
    [
        ("small", "TINYINT", "7", "-128", false),
        ("big", "INT UNSIGNED", "1", "4294967295", false),
        ("ratio", "DOUBLE", "0.1", "-1e30", false),
        ("price", "DECIMAL(9,2)", "19.99", "-1234567.89", true),
        ("wide", "DECIMAL(65,30)", "1.5", "-123456789012345678901234567890.25", true),
        ("note", "TEXT CHARACTER SET utf8mb4", "'（note）'", "'👍'", false),
        ("raw", "BLOB", "x'00ff10'", "x''", false),
        ("day", "DATE", "'2024-05-06'", "'1000-01-01'", false),
        ("clock", "TIME(6)", "'12:34:56.789012'", "'23:59:59.999999'", true),
        ("stamp", "DATETIME(6)", "'2024-05-06 23:30:00.123456'", "'9999-12-31 23:59:59.999999'", true),
        ("stamp_ms", "DATETIME(3)", "'2024-05-06 00:30:00.123'", "'1969-12-31 23:59:59.999'", false),
        ("instant", "TIMESTAMP(3) NULL", "'2024-05-06 21:30:00.123'", "'1970-01-01 00:00:01'", false),
        ("vintage", "YEAR", "2024", "1901", false),
        ("doc", "JSON", """'{"a":1}'""", "'[]'", false),
        ("feeling", "ENUM('calm','glad')", "'glad'", "'calm'", false),
        ("flags", "SET('a','b')", "'a,b'", "''", false),
        ("mask", "BIT(12)", "b'100000000011'", "b'1'", true),
        ("spot", "POINT", "POINT(1.5, 2)", "POINT(-1, 0)", false),
        ("shape", "GEOMETRY", "ST_GeomFromText('LINESTRING(0 0,1 2)', 4326)", "POINT(0, 0)", false),
    ];

    private readonly MariaDbServer server = new("--log-bin=binlog", "--binlog-format=ROW", "--server-id=1", "--default-time-zone=+00:00");

    public Task InitializeAsync() => server.RestartAsync();

    public async Task DisposeAsync() => await server.DisposeAsync();

    [Fact]
    public async Task Other_readers_find_every_value()
    {
        var (sample, store) = (await CaptureAsync(), new MemoryStagingStore());
        var queries = new List<string>();
        foreach (var converter in Enum.GetValues<MatrixConverter>())
        {
            var records = await servers.ConvertAsync(sample, converter);
            var (table, hasNames) = (records[0].Topic, converter is not (MatrixConverter.PlainJson or MatrixConverter.Protobuf));
            string[] names = [.. from column in Columns where hasNames || !column.NeedsSchema select column.Name];
            await SqlAsync($"CREATE TABLE {table} LIKE original");
            await using var database = Run<JdbcSinkConnector>(
                $"connection.url=jdbc:mysql://127.0.0.1:{server.Port}/test?user=root", $"fields.whitelist=id,{string.Join(',', names)}");
            await database.WriteAsync(records);
            Assert.Equal("", await SqlAsync(string.Join(" UNION ALL ", names.Select(name =>
                $"SELECT '{converter} {name}', id FROM original o LEFT JOIN {table} c USING (id) WHERE NOT (o.{name} <=> c.{name})"))));
            if (!hasNames)
            {
                continue;
            }

            await using var index = Run<ElasticsearchSinkConnector>(
                $"connection.url={search.Server.Url}", "connection.timeout.ms=60000", "native.types=true");
            await index.WriteAsync(records);
            using var refreshed = await Client.PostAsync($"{search.Server.Url}/{table}/_refresh", null);
            var query = Uri.EscapeDataString("day:\"2024-05-06\" AND stamp:\"2024-05-06T23:30:00.123Z\" AND price:19.99 AND vintage:2024");
            Assert.Equal(1, (int)(await Client.GetFromJsonAsync<JsonObject>($"{search.Server.Url}/{table}/_count?q={query}"))!["count"]!);

            await using var files = await store.Group(
                $"topics.dir={table}", "format.class=io.confluent.connect.s3.format.parquet.ParquetFormat", "flush.size=3",
                "native.types=true").JoinAsync();
            await files.WriteAsync(records.Select(static (record, offset) => SinkGroup.Entry(offset, record.Value)));
            queries.Add($"""
                SELECT id FROM '{table}/**/*.parquet' WHERE day = DATE '2024-05-06' AND clock = TIME '12:34:56.789012' AND note = '（note）'
                AND stamp = TIMESTAMP '2024-05-06 23:30:00.123456' AND epoch_ms(instant) = 1715031000123 AND wide::double = 1.5
                """);
        }

        Assert.Equal(["1", "1", "1"], await DuckDb.QueryAsync(store.Files, queries));
    }

    /// <summary>The first row comes from the snapshot, and the others from the binlog.</summary>
    private async Task<SourceSample> CaptureAsync()
    {
        await SqlAsync($"""
            CREATE TABLE original (id INT PRIMARY KEY, {string.Join(", ", Columns.Select(static c => $"{c.Name} {c.Type}"))});
            INSERT INTO original VALUES (1, {string.Join(", ", Columns.Select(static column => column.Ordinary))})
            """);
        await using var source = new SourceHarness(() => PluginHarness.Create<MariaDbCdcConnector>(SinkGroup.Settings(
            "database.hostname=127.0.0.1", $"database.port={server.Port}", "database.user=root", "database.server.id=2", "topic.prefix=m",
            "table.include.list=test.original", "include.schema.changes=false", "schema.history.internal.kafka.topic=history")));
        var records = (await source.ReadAsync(1)).ToList();
        await SqlAsync($"""
            INSERT INTO original VALUES (2, {string.Join(", ", Columns.Select(static column => column.Extreme))});
            INSERT INTO original (id) VALUES (3)
            """);
        records.AddRange(await source.ReadAsync(2));
        return new("mariadb", records.ConvertAll(static record => (ConnectStruct)((ConnectStruct)record.Value.Value!)["after"]!));
    }

    private async Task<string> SqlAsync(string script)
    {
        await using var connection =
            new MySqlConnection($"Server=127.0.0.1;Port={server.Port};User=root;Database=test;Pooling=false;SslMode=Disabled");
        return await TestDatabase.RunAsync(connection, script);
    }
}
