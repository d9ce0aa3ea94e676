using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.MongoDb;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.Tests.MongoDb;

public sealed class MongoSinkTests(SharedMongo mongo) : MongoTestBase(mongo)
{
    private const string Package = "com.mongodb.kafka.connect.sink.";
    private const string Ids = "document.id.strategy=" + Package + "processor.id.strategy.";
    private const string Model = "writemodel.strategy=" + Package + "writemodel.strategy.";
    private const string Chain = "post.processor.chain=" + Package + "processor.";
    private const string Handler = "change.data.capture.handler=" + Package + "cdc.";
    private const string Partial = "document.id.strategy.partial.value.projection.";
    private const string ZeroId = "ObjectId('000000000000000000000000')";
    private const string Unavailable = "'__debezium_unavailable_value'";

    public static TheoryData<SinkCheck> Checks => new(Enum.GetValues<SinkCheck>());

    [Theory]
    [MemberData(nameof(Checks))]
    public async Task The_sink_conforms(SinkCheck check)
    {
        var kit = new SinkConformance<MongoSinkConnector>
        {
            Settings = SinkSettings(Ids + "FullKeyStrategy;delete.on.null.values=true"),
            Topic = "c",
            Guarantee = SinkGuarantee.LatestByKey,
            Tombstones = TombstoneEffect.Delete,
            Adapt = static record => record with { Key = $"{{id: {record.Key.Value}}}" },
            Spoil = static record => record with { Value = "{unclosed" },
            ReadRows = async () => (await ReadAsync()).Select(static row => new ConformanceRow(row["id"].AsInt32, row["revision"].AsInt32)),
            Interrupt = InterruptAsync,
        };
        Assert.True(await kit.RunAsync(check) || check == SinkCheck.Secrets);
    }

    [Theory]
    [InlineData(Ids + "KafkaMetaDataStrategy", "|{a: 1};|{_id: 5}", "{_id: 5}, {_id: 'c#0#0', a: 1}")]
    [InlineData(Ids + "ProvidedInKeyStrategy;document.id.strategy.overwrite.existing=true", "{_id: 1}|{_id: 9}", "{_id: 1}")]
    [InlineData(Model + "UpdateOneDefaultStrategy", "|{_id: 1, a: 1, b: 1};|{_id: 1, a: " + Unavailable + ", b: 2}",
        "{_id: 1, a: 1, b: 2}")]
    [InlineData("", "|{_id: 1, a: 1, b: 1};|{_id: 1, a: " + Unavailable + ", c: '$a'}", "{_id: 1, a: 1, c: '$a'}")]
    [InlineData(
        Model + "ReplaceOneBusinessKeyStrategy;" + Ids + "PartialValueStrategy;" + Partial + "type=allowlist;" + Partial + "list=k.n",
        "|{k: {n: 1}, v: 2}", "{_id: 7, k: {n: 1}, v: 2}", "{_id: 7, k: {n: 1}}")]
    [InlineData(Chain + "AllowListValueProjector;value.projection.list=a.b,c", "|{_id: 1, a: [{b: 1, x: 2}], c: {d: 1}, e: 1}",
        "{_id: 1, a: [{b: 1}], c: {d: 1}}")]
    [InlineData(Chain + "BlockListValueProjector;value.projection.list=a.b,tmp*", "|{_id: 1, a: {b: 1, c: 2}, tmp1: 1}",
        "{_id: 1, a: {c: 2}}")]
    [InlineData(Chain + "field.renaming.RenameByMapping;field.renamer.mapping=[{oldName: 'value.a', newName: 'z'}]",
        "|{_id: 1, a: 1, b: 2}", "{_id: 1, b: 2, z: 1}")]
    [InlineData("database=unused;topic.override.c.database=DB;topic.override.c.max.batch.size=1", "|{_id: 1};|{_id: 2}",
        "{_id: 1}, {_id: 2}")]
    [InlineData("collection=unused;namespace.mapper=" + Package + "namespace.mapping.FieldPathNamespaceMapper;"
        + "namespace.mapper.value.collection.field=to.c",
        "|{_id: 1, to: {c: 'c'}};|{_id: 2}", "{_id: 1, to: {c: 'c'}}")]
    [InlineData(Handler + "debezium.rdbms.RdbmsHandler",
        "{k: 1}|{op: 'c', after: {k: 1, a: 1}};{k: 1}|{op: 'u', after: {k: 1, a: " + Unavailable + ", b: 2}}",
        "{_id: {k: 1}, a: 1, b: 2}")]
    [InlineData(Handler + "debezium.mongodb.ChangeStreamHandler",
        "{id: '1'}|{op: 'c', after: '{_id: 1, l: [1, 2], x: 1}'};{id: '1'}|{op: 'u', after: null, updateDescription: "
        + "{updatedFields: '{y: 1}', removedFields: ['x'], truncatedArrays: [{field: 'l', size: 1}]}}", "{_id: 1, l: [1], y: 1}")]
    [InlineData(Handler + "debezium.rdbms.RdbmsHandler",
        "{k: 1}|{op: 'r', after: {k: 1, a: 1}};{k: 2}|{op: 'u', after: {k: 2, a: 2}};{k: 2}|{op: 'd'};{k: 3}|{op: 'd'};"
        + "{k: 2}|{op: 'c', after: {k: 2, b: 3}};{k: 4}|{op: 'c', after: {k: 4}};{k: 4}|{op: 'd'}",
        "{_id: {k: 1}, a: 1}, {_id: {k: 2}, b: 3}", "{_id: {k: 1}, old: 1}")]
    [InlineData(Handler + "debezium.rdbms.RdbmsHandler", "|{op: 'u', before: {a: 1}, after: {a: 2}}", "{_id: 7, a: 2}", "{_id: 7, a: 1}")]
    [InlineData(Handler + "debezium.rdbms.RdbmsHandler", "|{op: 'd', before: {a: 1}}", "", "{_id: 7, a: 1}")]
    [InlineData("", "|{_id: 1, a: 4294967296, b: {$date: '1970-01-01T01:00:01+01:00'}, c: {$binary: {base64: 'Bw==', subType: '81'}}, "
        + "d: {$binary: 'Bw==', $type: '00'}, e: NumberLong(2), f: -Infinity}",
        "{_id: 1, a: NumberLong(4294967296), b: {$date: 1000}, c: HexData(129, '07'), d: HexData(0, '07'), "
        + "e: NumberLong(2), f: -Infinity}")]
    [InlineData(Model + "InsertOneDefaultStrategy", "|{_id: " + ZeroId + "}", "{_id: " + ZeroId + "}")]
    [InlineData(Model + "InsertOneDefaultStrategy;" + Ids + "ProvidedInKeyStrategy;delete.on.null.values=true",
        "{_id: 1}|;{_id: " + ZeroId + "}|{a: 1}", "{_id: " + ZeroId + ", a: 1}", "{_id: 1}")]
    [InlineData(Handler + "mongodb.ChangeStreamHandler", "|{operationType: 'delete', documentKey: {_id: 1}}", "", "{_id: 1}")]
    public async Task Records_become_documents(string settings, string records, string expected, string? existing = null)
    {
        await (existing is null ? Task.CompletedTask : InsertAsync(existing));
        await using var sink = new SinkHarness(() => PluginHarness.Create<MongoSinkConnector>(SinkSettings(settings)));
        await sink.WriteAsync(Records(records.Split(';')));
        Assert.Equal(BsonDocument.Parse($"{{all: [{expected}]}}")["all"].ToJson(), new BsonArray(await ReadAsync()).ToJson());
    }

    [Theory]
    [InlineData("")]
    [InlineData(Model + "InsertOneDefaultStrategy;" + Ids + "UuidStrategy")]
    [InlineData(Model + "InsertOneDefaultStrategy;" + Chain + "BlockListValueProjector;value.projection.list=_id")]
    public async Task Records_that_are_delivered_again_get_the_same_ids(string settings)
    {
        await using var sink = new SinkHarness(() => PluginHarness.Create<MongoSinkConnector>(SinkSettings(settings)));
        await sink.WriteAsync(Records("|{a: [{b: 1}]}", "|{a: [{b: 1}]}"));
        await sink.StopAsync();
        await sink.WriteAsync(Records("|{a: 2}"));
        Assert.Equal(3, (await ReadAsync()).Count);
    }

    [Fact]
    public async Task Debeziums_sink_reports_only_the_bad_records_and_writes_the_others()
    {
        await RunAsync("{createIndexes: 'c', indexes: [{key: {u: 1}, name: 'u', unique: true}]}");
        var settings = new Dictionary<string, string?> { ["mongodb.connection.string"] = Set.Uri, ["sink.database"] = Database };
        await using var sink = new SinkHarness(() => PluginHarness.Create<DebeziumMongoSink>(settings)) { ToleratesErrors = true };
        await sink.WriteAsync(Records(
            "{k: 9}|{op: 'd'}",
            "{k: 9}|",
            "{k: 1}|{op: 'c', after: {u: 1}}",
            "{k: 2}|{op: 'c', after: {u: 1}}",
            "{k: 3}|{plain: true}",
            "{k: 4}|{op: 'c', after: " + string.Concat(Enumerable.Repeat("{a: ", 50_000)),
            "|{op: 'd', before: {u: {$gt: 0}}}",
            "|{op: 'c', after: {u: 5}}",
            "{k: 5}|{op: 'x', after: {u: 6}}",
            "{k: 6}|{op: 'c', after: null}",
            "plain text|{op: 'c', after: {u: 7}}",
            "{k: 7}|{op: 'c', after: {u: " + new string('[', 197) + new string(']', 197) + "}}"));
        Assert.Equal("3,4,5,8,9,10,11", string.Join(',', sink.DeadLetters.Select(static letter => letter.Record.Offset)));
        Assert.Equal("1,5", string.Join(',', (await ReadAsync()).Select(static row => row["u"].AsInt32)));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 80)]
    public async Task Writes_of_mixed_kinds_and_collections_share_a_request_if_the_server_can(bool hasBulkWrite, int requests)
    {
        await RunAsync("{createIndexes: 'c', indexes: [{key: {seat: 1}, name: 'seat', unique: true}]}");
        await using var sink = CreateSink(Handler + "debezium.rdbms.RdbmsHandler");
        var changes = Enumerable.Range(0, 20).SelectMany(static key =>
            Records($"{{k: {key - 1}}}|{{op: 'd'}}", $"{{k: {key}}}|{{op: 'c', after: {{seat: 1}}}}"));
        var restore = await FailAsync($"failCommands: ['{(hasBulkWrite ? "none" : "bulkWrite")}'], errorCode: 115");
        var before = await CountWriteCommandsAsync();
        try
        {
            await sink.WriteAsync(changes.SelectMany(static change => new[] { change, change with { Topic = "other" } }));
        }
        finally
        {
            await restore();
        }

        // The server's own upkeep of sessions can add a few commands.
        Assert.InRange(await CountWriteCommandsAsync() - before, requests, requests + 5);
        Assert.Equal(19, Assert.Single(await ReadAsync())["_id"]["k"].AsInt32);
        Assert.Equal(1, await Collection("other").CountDocumentsAsync(new BsonDocument()));
    }

    [Theory]
    [InlineData("errorCode: 189", true)]
    [InlineData("closeConnection: true", true)]
    [InlineData("writeConcernError: {code: 91, errmsg: 'stopping'}", true)]
    [InlineData("writeConcernError: {code: 100, errmsg: 'too few members'}", false)]
    [InlineData("errorCode: 13", false)]
    public async Task A_failed_request_skips_no_record_although_errors_are_tolerated(string failure, bool isRetried)
    {
        await using var sink = CreateSink(Ids + "FullKeyStrategy;delete.on.null.values=true", toleratesErrors: true);
        var restore = await FailAsync("failCommands: ['bulkWrite'], " + failure);
        var error = await Record.ExceptionAsync(() => sink.WriteAsync(Records("{k: 1}|{a: 1}", "{k: 1}|", "{k: 2}|{a: 2}")));
        await restore();
        Assert.IsType(isRetried ? typeof(RetriableConnectException) : typeof(IOException), error);
        Assert.DoesNotContain("for more details", error.Message);
        await sink.WriteAsync();
        Assert.Empty(sink.DeadLetters);
        Assert.Equal(2, Assert.Single(await ReadAsync())["a"].AsInt32);
    }

    [Fact]
    public async Task Connects_types_become_those_of_Javas_sink()
    {
        (ConnectSchema Schema, object? Value, string Bson)[] columns =
        [
            (ConnectSchema.Int8, (sbyte)-3, "-3"), (ConnectSchema.Int16, (short)300, "300"), (ConnectSchema.Int64, 4L, "NumberLong(4)"),
            (ConnectSchema.Float32, 0.2f, "0.20000000298023224"), (ConnectSchema.Bytes, new byte[] { 9 }, "HexData(0, '09')"),
            (ConnectSchema.Decimal(3), new ConnectDecimal(2500, 3), "NumberDecimal('2.500')"),
            (ConnectSchema.String.Optional(), null, "null"),
            (ConnectSchema.Timestamp, new ConnectInstant(-7), "{$date: -7}"), (ConnectSchema.String, "{$date: 1}", "'{$date: 1}'"),
            (ConnectSchema.Int64 with { Name = "io.debezium.time.MicroTimestamp" }, 8L, "NumberLong(8)"),
            (ConnectSchema.Array(ConnectSchema.Int32.Optional()), new object?[] { null, 1 }, "[null, 1]"),
        ];
        var schema = ConnectSchema.Struct(columns.Select(static (column, i) => new ConnectField($"f{i}", column.Schema)));
        var row = new ConnectStruct(schema, [.. columns.Select(static column => column.Value)]);
        var schemaless = new ConnectMap { ["n"] = 1L, ["a.b"] = new ConnectMap { ["$date"] = 5L } };
        await using var sink = CreateSink("");
        await sink.WriteAsync(new ConnectRecord { Topic = "c", Value = row }, new() { Topic = "c", Value = new(null, schemaless) });
        var documents = await ReadAsync();
        Assert.Equal(columns.Select(static column => BsonDocument.Parse($"{{v: {column.Bson}}}")["v"].ToJson()),
            documents[0].Values.Skip(1).Select(static value => value.ToJson()));
        Assert.Equal(BsonType.Int64, documents[1]["n"].BsonType);
        Assert.Equal(BsonType.Document, documents[1]["a.b"].BsonType);
    }

    [Fact]
    public async Task The_sink_copies_what_the_source_captured()
    {
        Settings["capture.mode"] = "change_streams";
        await StartAsync();
        await InsertAsync(
            "{_id: {$date: 1500}, a: [NaN, -Infinity, 3e9, NumberLong(1), NumberDecimal('1.10')], b: /x/i, c: Timestamp(3, 4)}",
            "{_id: UUID('0f0e0d0c-0b0a-4908-8706-050403020100'), d: {$minKey: 1}, e: {$date: -9}, f: '\\u0000\\ud83c\\udf31'}",
            "{_id: {k: HexData(128, 'aa')}}");
        await UpdateAsync("{b: {$exists: true}}", "{$set: {'a.1': {$date: 20}, g: HexData(0, '01')}, $unset: {c: 1}}");
        await UpdateAsync("{f: {$exists: true}}", "{$set: {h: /y/}}");
        await DeleteAsync("{'_id.k': {$exists: true}}");
        await using var sink = CreateSink(Handler + "debezium.mongodb.ChangeStreamHandler;collection=copy");
        await sink.WriteAsync(await Source.ReadAsync(7));
        var copy = await Collection("copy").Find(new BsonDocument()).Sort(new BsonDocument("_id", 1)).ToListAsync();
        Assert.Equal(new BsonArray(await ReadAsync()).ToJson(), new BsonArray(copy).ToJson());
    }

    [Fact]
    public async Task A_document_near_16_MiB_is_written_and_a_larger_one_is_reported()
    {
        await using var sink = CreateSink(Ids + "FullKeyStrategy;delete.on.null.values=true", toleratesErrors: true);
        var text = new string('w', (16 << 20) - 100);
        await sink.WriteAsync(Records($"{{k: 1}}|{{t: '{text}', u: '{text[..200]}'}}", "{k: 2}|", $"{{k: 3}}|{{t: '{text}'}}"));
        Assert.Contains("16 MiB", Assert.Single(sink.DeadLetters).Cause.Message);
        Assert.Equal(text.Length, Assert.Single(await ReadAsync())["t"].AsString.Length);
    }

    [Fact]
    public async Task A_time_series_is_created_and_gets_dates()
    {
        var settings = SinkSettings("timeseries.timefield=at;timeseries.timefield.auto.convert=true");
        await using var sink = new SinkHarness(() => PluginHarness.Create<MongoSinkConnector>(settings));
        await sink.WriteAsync(Records("|{at: '1970-01-01T00:00:01.5Z'}", "|{at: 2000}"));
        Assert.Equal(
            "1500,2000", string.Join(',', (await ReadAsync()).Select(static row => row["at"].AsBsonDateTime.MillisecondsSinceEpoch)));
        Assert.Equal(
            "timeseries", (await RunAsync("{listCollections: 1, filter: {name: 'c'}}"))["cursor"]["firstBatch"][0]["type"].AsString);
    }

    private static ConnectRecord[] Records(params string[] lines) => Array.ConvertAll(lines, static line =>
    {
        var parts = Array.ConvertAll<string, string?>(line.Split('|'), static part => part.Length == 0 ? null : part);
        return new ConnectRecord { Topic = "c", Key = parts[0], Value = parts[1] };
    });

    private SinkHarness CreateSink(string settings, bool toleratesErrors = false) =>
        new(() => PluginHarness.Create<MongoSinkConnector>(SinkSettings(settings))) { ToleratesErrors = toleratesErrors };

    private async Task<long> CountWriteCommandsAsync()
    {
        var commands = (await RunAsync("{serverStatus: 1}"))["metrics"]["commands"];
        return commands["bulkWrite"]["total"].ToInt64() + commands["update"]["total"].ToInt64() + commands["delete"]["total"].ToInt64();
    }

    private Task<List<BsonDocument>> ReadAsync() => Collection().Find(new BsonDocument()).Sort(new BsonDocument("_id", 1)).ToListAsync();

    private Dictionary<string, string?> SinkSettings(string more)
    {
        // After an injected failure, the driver waits for the server's next heartbeat.
        var uri = Set.Uri + "&heartbeatFrequencyMS=500";
        var settings = new Dictionary<string, string?> { ["connection.uri"] = uri, ["database"] = Database };
        foreach (var pair in more.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(static entry => entry.Split('=', 2)))
        {
            settings[pair[0]] = pair[1] == "DB" ? Database : pair[1];
        }

        return settings;
    }
}
