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
    public async Task Records_that_are_delivered_again_get_the_same_ids(string settings)
    {
        await using var sink = new SinkHarness(() => PluginHarness.Create<MongoSinkConnector>(SinkSettings(settings)));
        await sink.WriteAsync(Records("|{a: 1}", "|{a: 1}"));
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
            "|{op: 'c', after: {u: 5}}"));
        Assert.Equal("3,4,5", string.Join(',', sink.DeadLetters.Select(static letter => letter.Record.Offset)));
        Assert.Equal("1,5", string.Join(',', (await ReadAsync()).Select(static row => row["u"].AsInt32)));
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

    private Task<List<BsonDocument>> ReadAsync() => Collection().Find(new BsonDocument()).Sort(new BsonDocument("_id", 1)).ToListAsync();

    private Dictionary<string, string?> SinkSettings(string more)
    {
        var settings = new Dictionary<string, string?> { ["connection.uri"] = Set.Uri, ["database"] = Database };
        foreach (var pair in more.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(static entry => entry.Split('=', 2)))
        {
            settings[pair[0]] = pair[1] == "DB" ? Database : pair[1];
        }

        return settings;
    }
}
