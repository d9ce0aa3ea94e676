using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connectors.Files;
using ActorBroker.Connectors.Http.Elasticsearch;
using ActorBroker.Connectors.Http.Requests;
using ActorBroker.Connectors.Jdbc.Sink;
using ActorBroker.Connectors.Tests.Http;
using ActorBroker.Connectors.Tests.Storage;
using Avro.File;
using Avro.Generic;
using static ActorBroker.Connectors.Tests.Http.SinkSetup;
using static ActorBroker.Connectors.Tests.Matrix.MatrixConverter;

namespace ActorBroker.Connectors.Tests.Matrix;

/// <summary>Sends every type of every source through every converter into every sink, and filters the result with another reader.</summary>
[Trait("Category", "Server")]
[Collection(nameof(OpenSearchFixture))]
public sealed class TypeMatrixTests(OpenSearchFixture search, MatrixServers servers)
{
    private const string Format = "format.class=io.confluent.connect.s3.format.";

    private static readonly HttpClient Client = new(new SocketsHttpHandler { UseProxy = false });
    private static readonly MatrixConverter[] Converters = Enum.GetValues<MatrixConverter>();

    private readonly List<string> faults = [];

    public static TheoryData<string> Sources => SourceSample.Names;

    /// <summary>A value arrives unchanged, or is rejected. It is rejected only if the converter has dropped its unit or scale.</summary>
    [Theory]
    [MemberData(nameof(Sources))]
    public async Task PostgreSql_gets_an_equal_table(string source)
    {
        var (postgres, sample) = (await servers.PostgresAsync(), await servers.SampleAsync(source));

        // Binary modes that write text are meant for text columns.
        var rawAsText =
            source switch { "cdc_text" => @"replace(encode(raw, 'base64'), E'\n', '')", "cdc_nanos" => "encode(raw, 'hex')", _ => null };
        foreach (var converter in Converters)
        {
            var records = await servers.ConvertAsync(sample, converter);
            var table = records[0].Topic;
            await postgres.SqlAsync("postgres", $"CREATE TABLE {table} (LIKE {source} INCLUDING INDEXES);"
                + (rawAsText is null ? "" : $"ALTER TABLE {table} ALTER raw TYPE text"));
            var isUnitLost = converter is PlainJson or Protobuf && source is "cdc" or "cdc_nanos";
            await using var sink = Run<JdbcSinkConnector>(
                Tolerant, $"connection.url=jdbc:postgresql://127.0.0.1:{postgres.Port}/postgres?user=postgres", "insert.mode=upsert",
                "pk.mode=record_key", "pk.fields=id", $"timestamp.precision.mode={(source == "cdc" ? "micro" : "nano")}seconds",
                "timestamp.fields.list=" + (!isUnitLost ? "" : source == "cdc" ? "clock,stamp,span" : "clock,stamp,stamp_ms"));
            await sink.WriteAsync(records.SelectMany(static record => SourceSample.Columns.Select(name => Only(name, record))));

            var rejected = sink.DeadLetters.Select(static letter => NameOf(letter.Record.Record)).ToHashSet();
            Expect($"{converter} rejects", ExpectedRejections(source, converter),
                string.Join(' ', SourceSample.Columns.Where(rejected.Contains)));
            var differences = SourceSample.Columns.Except(rejected).Select(name =>
                $"SELECT '{name} of row ' || id || ' is ' || left(coalesce(copy.{name}::text, 'null'), 60) "
                + $"FROM (SELECT id, {(name == "raw" ? rawAsText ?? name : name)} AS {name} FROM {source}) original "
                + $"LEFT JOIN {table} copy USING (id) WHERE original.{name}{Cast(name)} IS DISTINCT FROM copy.{name}{Cast(name)}"
                + (converter == Protobuf
                    ? $" AND NOT (original.{name} IS NULL AND copy.{name}::text IN ('', '{{}}') AND {IsCollection(name)})" : ""));
            Expect($"{converter} changes", "", (await postgres.SqlAsync("postgres", string.Join(" UNION ALL ", differences))).Trim());
        }

        Assert.True(faults is [], string.Join('\n', faults));

        // Protobuf has no null for these.
        static bool IsCollection(string name) => name is "tags" or "words" or "counts" or "switches" or "days" or "rings";

        static string Cast(string name) => name is "amount" or "span" ? "" : "::text";
    }

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task DuckDb_finds_the_rows_in_files(string source)
    {
        var (sample, store) = (await servers.SampleAsync(source), new MemoryStagingStore());
        var queries = new List<(string Sql, string Ids)>();
        foreach (var converter in Converters)
        {
            var records = await servers.ConvertAsync(sample, converter);
            var hasNames = converter is not (PlainJson or Protobuf) || source is "jdbc" or "cdc_connect" && converter == Protobuf;
            await StoreAsync(store, records, $"{converter}/json", Format + "json.JsonFormat");
            Filter($"read_json('{converter}/json/**/*.json')", "note = '（note）'", "big = 9007199254740993", "flag");
            foreach (var field in hasNames ? ["day", "stamp_ms", "instant"] : (string[])["instant"])
            {
                // Only an instant moves to another day in another zone. Kafka's Timestamp is one.
                var day = field == "stamp_ms" && source is "jdbc" or "cdc_connect" ? "05" : "06";
                await StoreAsync(
                    store, records[..2], $"{converter}/{field}", Format + "json.JsonFormat", SinkGroup.Partitioner + "DailyPartitioner",
                    "timezone=America/New_York", "timestamp.extractor=RecordField", $"timestamp.field={field}");
                Filter($"read_json('{converter}/{field}/**/*.json', filename = true)", $"filename LIKE '%year=2024/month=05/day={day}/%'");
            }

            if (converter == PlainJson)
            {
                continue;
            }

            await StoreAsync(store, records, $"{converter}/avro", Format + "avro.AvroFormat");
            var avro = store.Files.SingleOrDefault(file => file.Key.StartsWith($"{converter}/avro/", StringComparison.Ordinal)).Value;
            Assert.True(avro is not null, string.Join('\n', faults));
            using var reader = DataFileReader<GenericRecord>.OpenReader(new MemoryStream(avro));
            Expect($"{converter} in Avro", "1",
                string.Join(' ', reader.NextEntries.Where(row => row["note"] is "（note）").Select(row => row["id"])));

            await StoreAsync(store, records, $"{converter}/plain", Format + "parquet.ParquetFormat");
            Filter($"'{converter}/plain/**/*.parquet'", "note = '（note）'", "big = 9007199254740993", "ratio = 0.1", "tiny::double = 1.5");
            await StoreAsync(store, records, $"{converter}/native", Format + "parquet.ParquetFormat", "native.types=true");
            var native = $"'{converter}/native/**/*.parquet'";
            Filter(native, "note = '（note）'", "amount::double = 19.99", "flag", "small = 7",
                source == "cdc_text" ? "price = '19.99'" : "price = 19.99");
            queries.Add(($"SELECT id FROM {native} WHERE note LIKE '👍%' AND note > '（'", "2"));
            if (hasNames)
            {
                Filter(
                    native, "day = DATE '2024-05-06'", "clock = TIME '12:34:56.789'", "epoch_ms(stamp) = 1715038200123",
                    "epoch_ms(instant::timestamptz) = 1715031000123");
                queries.Add(($"SELECT id FROM {native} WHERE day < DATE '1970-01-01' AND epoch_ms(stamp_ms) = -1", "2"));
            }
        }

        foreach (var (query, ids) in queries.Zip(await DuckDb.QueryAsync(store.Files, queries.Select(static query => query.Sql))))
        {
            Expect(query.Sql, query.Ids, ids);
        }

        Assert.True(faults is [], string.Join('\n', faults));

        void Filter(string files, params string[] conditions) =>
            queries.AddRange(conditions.Select(condition => ($"SELECT id FROM {files} WHERE {condition}", "1")));
    }

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task OpenSearch_finds_the_documents_and_keeps_large_values(string source)
    {
        foreach (var converter in Converters)
        {
            var records = await servers.ConvertAsync(await servers.SampleAsync(source), converter);
            var index = $"{search.Server.Url}/{records[0].Topic}";

            await using var sink = Run<ElasticsearchSinkConnector>(
                $"connection.url={search.Server.Url}", "connection.timeout.ms=60000", "native.types=true");
            if (converter == PlainJson)
            {
                // A dynamic mapping would choose float, which cannot hold the extreme value.
                using var created = await Client.PutAsJsonAsync(
                    index, JsonNode.Parse("""{"mappings":{"properties":{"ratio":{"type":"double"}}}}"""));
            }

            await sink.WriteAsync(records[..4]);
            var expected = (await Client.GetFromJsonAsync<JsonObject>($"{index}/_source/4"))!;
            await sink.WriteAsync(records[4..]);
            await sink.CommitAsync();
            expected["revision"] = records.Length - 3;
            var actual = (await Client.GetFromJsonAsync<JsonObject>($"{index}/_source/4"))!;
            Expect($"{converter} changes", "",
                string.Join(' ', expected.Where(field => !JsonNode.DeepEquals(field.Value, actual[field.Key]))
                .Select(static field => field.Key)));

            using var refreshed = await Client.PostAsync($"{index}/_refresh", null);
            string[] typed =
                ["day:[2024-05-06 TO 2024-05-06]", "stamp:\"2024-05-06T23:30:00.123Z\"", "instant:\"2024-05-06T21:30:00.123Z\""];
            foreach (var query in (string[])
                ["big:9007199254740993", "note.keyword:\"（note）\"",
                .. converter is PlainJson or Protobuf ? [] : typed.Append("amount:19.99")])
            {
                var found = await Client.GetFromJsonAsync<JsonObject>($"{index}/_search?_source=false&q={Uri.EscapeDataString(query)}");
                Expect($"{converter} {query}", "1", string.Join(' ', found!["hits"]!["hits"]!.AsArray().Select(static hit => hit!["_id"])));
            }
        }

        Assert.True(faults is [], string.Join('\n', faults));
    }

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task Requests_and_lines_have_every_row(string source)
    {
        foreach (var converter in Converters)
        {
            var records = await servers.ConvertAsync(await servers.SampleAsync(source), converter);
            await using var server = await RecordingServer.StartAsync();
            await using var http = Run<HttpSinkConnector>(
                $"http.api.url={server.Url}", "request.method=PATCH", "request.body.format=json", "batch.json.as.array=false");
            await http.WriteAsync(records);
            var bodies = server.Bodies.Select(static body => JsonNode.Parse(body)!.AsObject()).ToList();
            Assert.Equal((records.Length, "（note）", 9007199254740993), (bodies.Count, (string?)bodies[0]["note"], (long)bodies[0]["big"]!));
            Assert.Equal(source == "jdbc" ? [] : SourceSample.LargeColumns,
                SourceSample.Columns.Where(name => !bodies[^1].ContainsKey(name)));

            var path = Path.Combine(Scratch.Create("lines-").FullName, "rows.txt");
            await using var file = Run<FileStreamSink>($"file={path}");
            await file.WriteAsync(records);
            Assert.Contains("big=9007199254740993", Assert.Single(File.ReadLines(path), static line => line.Contains("note=（note）")));
        }
    }

    /// <summary>A decimal without its scale, an interval without its unit, and a bit string without its name.</summary>
    private static string ExpectedRejections(string source, MatrixConverter converter) => (source, converter) switch
    {
        ("jdbc", PlainJson) => "price amount tiny",
        ("jdbc", _) => "",
        ("cdc", PlainJson) => "price tiny mask",
        ("cdc_nanos", PlainJson) => "price tiny span mask",
        ("cdc_nanos" or "cdc_text", PlainJson or Protobuf) => "span mask",
        (_, PlainJson or Protobuf) => "mask",
        _ => "",
    };

    /// <summary>Returns a record with one column, so that a rejection names it.</summary>
    private static ConnectRecord Only(string name, ConnectRecord record) => record with
    {
        Headers = [new(name, default)],
        Value = record.Value.Value is ConnectStruct row
            ? new ConnectStruct(ConnectSchema.Struct(row.Schema.Fields[row.Schema.IndexOf(name)]), [row.GetWithoutDefault(name)])
            : new ConnectData(null, new ConnectMap { [name] = ((ConnectMap)record.Value.Value!)[name] }),
    };

    private static string NameOf(ConnectRecord record) => record.Headers[0].Name;

    private async Task StoreAsync(MemoryStagingStore store, ConnectRecord[] records, string directory, params string[] settings)
    {
        var group = store.Group([$"topics.dir={directory}", $"flush.size={(records.Length > 2 ? records.Length : 1)}", .. settings]);
        await using var task = await group.JoinAsync();
        await task.WriteAsync(records.Select(static (record, offset) => SinkGroup.Entry(offset, record.Value)));
        Expect($"{directory} rejects", "", string.Join(' ', group.Reported.Select(static report => report.Message).Distinct()));
    }

    private void Expect(string what, string expected, string actual)
    {
        if (expected != actual)
        {
            faults.Add($"{what}: expected [{expected}], found [{actual}]");
        }
    }
}
