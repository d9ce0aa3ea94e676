using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Http.Elasticsearch;
using ActorBroker.Connectors.Http.Requests;
using ActorBroker.Connectors.Jdbc.Sink;
using ActorBroker.Connectors.Tests.Http;
using ActorBroker.Connectors.Tests.Storage;
using static ActorBroker.Connectors.Tests.Http.SinkSetup;

namespace ActorBroker.Connectors.Tests.Matrix;

/// <summary>The values and settings that the matrix does not reach.</summary>
[Trait("Category", "Server")]
[Collection(nameof(OpenSearchFixture))]
public sealed class SinkTypeTests(OpenSearchFixture search, MatrixServers servers)
{
    private const string Parquet = "format.class=io.confluent.connect.s3.format.parquet.ParquetFormat";
    private const string Placeholder = UnavailableValue.DefaultText;

    private static readonly HttpClient Client = new(new SocketsHttpHandler { UseProxy = false });

    private readonly string topic = $"t{Guid.NewGuid():N}";
    private readonly MemoryStagingStore store = new();

    [Fact]
    public async Task Parquet_bounds_enclose_every_text_and_are_short()
    {
        string[][] files =
        [
            ["plain", "😀 smile", "ｗide"], [new('a', 300_000), new('b', 300_000)], ["a" + new string('é', 40), "a" + new string('é', 41)],
            [string.Concat(Enumerable.Repeat("\U0010FFFF", 20)), ""], ["x" + new string('\uD7FF', 30), "\u007F" + new string('\u007F', 70)],
        ];
        foreach (var (index, texts) in files.Index())
        {
            await StoreAsync($"{index}", texts.Select(static text => Row(("v", ConnectSchema.String, text))), Parquet);
        }

        var counts = await DuckDb.QueryAsync(store.Files, files.SelectMany(static (texts, index) =>
            texts.Select(text => $"SELECT count(*) FROM '{index}/**/*.parquet' WHERE v = '{text}'")));
        Assert.All(counts, static count => Assert.Equal("1", count));
        Assert.All(store.Files.Values, static file => Assert.InRange(file.Length, 0, 50_000));
        Assert.Equal(
            ["plain|😀 smile"],
            await DuckDb.QueryAsync(
                store.Files, "SELECT stats_min_value || '|' || stats_max_value FROM parquet_metadata('0/**/*.parquet')"));
    }

    [Fact]
    public async Task Parquet_filters_find_NaN_negative_decimals_and_infinite_times()
    {
        (double, string, int, long)[] rows = [(1, "1.5", 1, 1), (double.NaN, "-2.5", 2_146_033_979, long.MinValue), (2, "0.0", 2, 2)];
        var price = ConnectSchema.Decimal(1).WithParameter("connect.decimal.precision", "5");
        await StoreAsync(
            "t",
            rows.Select(row => Row(
                ("x", ConnectSchema.Float64, row.Item1), ("price", price, ConnectDecimal.Parse(row.Item2)),
                ("day", Named(ConnectSchema.Int32, DebeziumNames.Date), row.Item3),
                ("stamp", Named(ConnectSchema.Int64, DebeziumNames.MicroTimestamp), row.Item4))),
            Parquet, "native.types=true");

        string[] conditions = ["x > 5", "x = 'NaN'", "price < 0", "day = 'infinity'", "stamp = '-infinity'"];
        var found = await DuckDb.QueryAsync(
            store.Files, conditions.Select(static where => $"SELECT price FROM 't/**/*.parquet' WHERE {where}"));
        Assert.All(found, static price => Assert.Equal("-2.5", price));
    }

    [Theory]
    [InlineData(19_849L, null, "timestamp.field.unit")]
    [InlineData(1_715_038_200_000_000L, null, "timestamp.field.unit")]
    [InlineData(19_849L, "days", "year=2024/month=05/day=06")]
    [InlineData(1_715_038_200_000_000L, "microseconds", "year=2024/month=05/day=06")]
    [InlineData(19_849L, "milliseconds", "year=1969/month=12/day=31")]
    public async Task A_number_without_a_schema_needs_its_unit(long number, string? unit, string outcome)
    {
        var group = await StoreAsync(
            "t", [new(null, new ConnectMap { ["timestamp"] = number })],
            [
                SinkGroup.Partitioner + "DailyPartitioner", "timezone=America/Lima", "timestamp.extractor=RecordField",
                .. unit is null ? [] : (string[])[$"timestamp.field.unit={unit}"],
            ]);
        Assert.Contains(outcome, Assert.Single(store.Files.Keys.Concat(group.Reported.Select(static report => report.Message))));
    }

    [Theory]
    [InlineData(false, "day=19849")]
    [InlineData(true, "day=2024-05-06")]
    public async Task A_date_names_a_directory(bool isNative, string directory)
    {
        await StoreAsync(
            "t", [Row(("day", Named(ConnectSchema.Int32, DebeziumNames.Date), 19_849))], SinkGroup.Partitioner + "FieldPartitioner",
            "partition.field.name=day", $"native.types={isNative}");
        Assert.Contains($"/{directory}/", Assert.Single(store.Files.Keys));
    }

    [Fact]
    public async Task A_timestamp_without_a_zone_is_not_shifted_and_a_new_row_takes_the_placeholder()
    {
        var postgres = await servers.PostgresAsync();
        await postgres.SqlAsync("postgres", $"CREATE TABLE {topic} (stamp timestamp, doc jsonb NOT NULL)");
        await using var sink = Run<JdbcSinkConnector>(
            $"connection.url=jdbc:postgresql://127.0.0.1:{postgres.Port}/postgres?user=postgres", "db.timezone=Asia/Tokyo");
        await sink.WriteAsync(Record(Row(
            ("stamp", Named(ConnectSchema.String, DebeziumNames.IsoTimestamp), "2024-05-06T23:30:00Z"),
            ("doc", Named(ConnectSchema.String, DebeziumNames.Json), Placeholder))));
        Assert.Equal($"2024-05-06 23:30:00|\"{Placeholder}\"", (await postgres.SqlAsync("postgres", $"TABLE {topic}")).Trim());
    }

    [Fact]
    public async Task A_date_field_of_an_existing_mapping_gets_the_day()
    {
        using var created = await Client.PutAsJsonAsync(
            $"{search.Server.Url}/{topic}",
            JsonNode.Parse("""{"mappings":{"properties":{"row":{"properties":{"day":{"type":"date"}}}}}}"""));
        var day = Named(ConnectSchema.Int32, DebeziumNames.Date);
        var row = Row(("day", day, 19_849), ("unmapped", day, 19_849));
        await using var sink = SearchSink("schema.ignore=true");
        await sink.WriteAsync(Record(Row(("row", row.Schema!, row.Value))));
        Assert.Equal("{row:{day:2024-05-06,unmapped:19849}}", await DocumentAsync());
    }

    [Fact]
    public async Task A_data_stream_gets_the_time_of_a_Debezium_field()
    {
        await using var server = await RecordingServer.StartAsync();
        server.Respond = static (_, response) => response.Body.WriteAsync("""{"items":[{"create":{"status":201}}]}"""u8.ToArray()).AsTask();
        await using var sink = Run<ElasticsearchSinkConnector>(
            $"connection.url={server.Url}", "data.stream.type=logs", "data.stream.dataset=d", "data.stream.timestamp.field=at");
        await sink.WriteAsync(Record(Row(("at", Named(ConnectSchema.Int64, DebeziumNames.MicroTimestamp), 1_715_038_200_000_001))));
        Assert.Contains("\"@timestamp\":\"2024-05-06T23:30:00.000001Z\"", server.Bodies.Last());
    }

    [Fact]
    public async Task A_document_keeps_its_large_value_and_loses_removed_entries_also_in_a_replay()
    {
        ConnectRecord[] changes =
        [
            Record(Parsed("""{"text":"first","tags":{"a":1}}""")), Record(Parsed("""{"text":"second","tags":{"a":1}}""")),
            Record(Parsed($$$"""{"text":"{{{Placeholder}}}","tags":{"b":2}}""")),
            Record(Parsed($$$"""{"text":"{{{Placeholder}}}","tags":{"c":3}}""")),
        ];
        for (var replay = 0; replay < 3; replay++)
        {
            await using var sink = SearchSink();
            await sink.WriteAsync(changes);
            await sink.CommitAsync();
            Assert.Equal("{text:second,tags:{c:3}}", await DocumentAsync());
        }
    }

    [Fact]
    public async Task A_new_document_without_its_large_value_is_reported()
    {
        var lines = new System.Collections.Concurrent.ConcurrentQueue<string>();
        await using var sink = new SinkHarness(() => PluginHarness.Create<ElasticsearchSinkConnector>(
            SinkGroup.Settings($"connection.url={search.Server.Url}", "connection.timeout.ms=60000"),
            new() { Logger = new Postgres.CdcTestBase.QueueLogger(lines) }));
        var change = Record(Parsed($$"""{"text":"{{Placeholder}}","n":1}"""));
        await sink.WriteAsync(change, change);
        await sink.CommitAsync();
        Assert.Single(lines, static line => line.Contains("lacks a large value"));
    }

    [Theory]
    [InlineData("POST", $"{{\"text\":\"{Placeholder}\"}}")]
    [InlineData("PATCH", "{}")]
    [InlineData("PUT", null)]
    public async Task Only_an_event_passes_on_the_placeholder(string method, string? body)
    {
        await using var server = await RecordingServer.StartAsync();
        await using var sink = Run<HttpSinkConnector>(
            Tolerant, "behavior.on.error=log", $"http.api.url={server.Url}",
            $"request.method={method}", "request.body.format=json", "batch.json.as.array=false");
        await sink.WriteAsync(Record(Row(("text", ConnectSchema.String, Placeholder))));
        Assert.Equal((body, body is null ? 1 : 0), (server.Bodies.SingleOrDefault(), sink.DeadLetters.Count));
    }

    [Theory]
    [InlineData("schemas.enable=true")]
    [InlineData("schemas.enable=false")]
    [InlineData("schemas.enable=false", "decimal.format=NUMERIC")]
    public async Task The_placeholder_of_a_number_is_recognized_after_JSON(params string[] settings)
    {
        var placeholder = new UnavailableValue();
        var variable = Row(("scale", ConnectSchema.Int32, 0), ("value", ConnectSchema.Bytes, placeholder.Bytes));
        (ConnectData Data, bool Matches)[] values =
        [
            (new(ConnectSchema.Decimal(3), new ConnectDecimal(placeholder.Unscaled, 3)), true), (variable, true),
            (new(ConnectSchema.Float64, placeholder.Approximation), true), (new(ConnectSchema.Float64, 1e66), false),
        ];
        await using var converter = PluginHarness.Create<Connect.Data.Converters.ConnectJsonConverter>(SinkGroup.Settings(settings));
        foreach (var (data, matches) in values)
        {
            var bytes = new System.Buffers.ArrayBufferWriter<byte>();
            await converter.WriteAsync(topic, data, bytes, default);
            Assert.Equal(matches, placeholder.Matches((await converter.ReadAsync(topic, bytes.WrittenMemory, default)).Value));
        }
    }

    private static ConnectSchema Named(ConnectSchema schema, string name) => schema with { Name = name };

    private static ConnectData Row(params (string Name, ConnectSchema Schema, object? Value)[] fields) => new ConnectStruct(
        ConnectSchema.Struct(fields.Select(static field => new ConnectField(field.Name, field.Schema))),
        [.. fields.Select(static field => field.Value)]);

    private ConnectRecord Record(ConnectData value) => new() { Topic = topic, Key = "k", Value = value };

    private SinkHarness SearchSink(params string[] settings) =>
        Run<ElasticsearchSinkConnector>([$"connection.url={search.Server.Url}", "connection.timeout.ms=60000", .. settings]);

    private async Task<string> DocumentAsync() => (await Client.GetStringAsync($"{search.Server.Url}/{topic}/_source/k")).Replace("\"", "");

    /// <summary>Writes one file.</summary>
    private async Task<SinkGroup> StoreAsync(string directory, IEnumerable<ConnectData> values, params string[] settings)
    {
        SinkRecord[] records = [.. values.Select(static (value, offset) => SinkGroup.Entry(offset, value))];
        var group = store.Group([$"topics.dir={directory}", $"flush.size={records.Length}", .. settings]);
        await using var task = await group.JoinAsync();
        await task.WriteAsync(records);
        return group;
    }
}
