using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.MongoDb;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.Tests.MongoDb;

[Collection(nameof(ShardedMongo))]
public sealed class MongoShardingTests(ShardedMongo shards) : MongoTestBase(shards.Cluster)
{
    private const string HidePin = """[{"$unset": "fullDocument.pin"}]""";

    [Theory]
    [InlineData(false, "{_id: 1, r: 1, pin: 7}", null, """{"_id": 1,"r": 60,"pin": 7}""")]
    [InlineData(true, "{_id: 1, pin: 7}", HidePin, """{"_id": 1,"r": 60}""")]
    public async Task A_moved_document_survives_a_delete_that_follows_its_create(
        bool restarts, string document, string? pipeline, string after)
    {
        Settings["cursor.pipeline"] = pipeline;
        await shards.ShardAsync(Database);
        await InsertAsync(document);
        await ExpectAsync("r 1");
        var release = await shards.HoldLowCommitsAsync();
        var move = SetAsync($"{{_id: 1, r: {BsonDocument.Parse(document).GetValue("r", BsonNull.Value).ToJson()}}}", "{r: 60}");
        try
        {
            await ExpectAsync("c 1");
            await (restarts ? RestartAsync() : Task.CompletedTask);
        }
        finally
        {
            await release();
        }

        await move;
        var records = await Source.ReadAsync(2);
        Assert.Equal(["d 1", "- 1", "c 1"], records.Select(Summary));
        Assert.Equal(after, Member(records[2], "after"));
    }

    [Fact]
    public async Task A_transaction_that_deletes_documents_revives_none()
    {
        await shards.ShardAsync(Database);
        await InsertAsync("{_id: 1, r: 1}");
        await ExpectAsync("r 1");
        await RestartAsync();
        using var session = await Set.Client.StartSessionAsync();
        session.StartTransaction();
        await Collection().DeleteOneAsync(session, BsonDocument.Parse("{_id: 1, r: 1}"));
        await session.CommitTransactionAsync();
        await InsertAsync("{_id: 1, r: 2}", "{_id: 2, r: 2}");
        Settings["max.batch.size"] = "1";
        await ExpectAsync("d 1", "- 1", "c 1", "c 2");
    }

    [Fact]
    public async Task An_update_has_its_document_although_the_shard_key_has_changed()
    {
        Settings["cursor.pipeline"] = HidePin;
        await shards.ShardAsync(Database, "k.r");
        await InsertAsync("{_id: 1, k: {r: 1}, pin: 7}", "{_id: 2, k: {r: 1}}", "{_id: 2, k: {r: 60}}");
        await Source.ReadAsync(3);
        await RestartAsync();
        await SetAsync("{_id: 1, 'k.r': 1}", "{n: 1}");
        await SetAsync("{_id: 1, 'k.r': 1}", "{'k.r': 2}");
        await Collection().UpdateOneAsync("{_id: 1, 'k.r': 2}", "{$unset: {k: 1}}");
        await SetAsync("{_id: 2, 'k.r': 60}", "{k: {r: 61}}");
        await SetAsync("{_id: 2, 'k.r': 1}", "{'k.r': 3}");
        string[] documents =
        [
            """{"_id": 1,"k": {"r": 1},"n": 1}""", """{"_id": 1,"k": {"r": 2},"n": 1}""", """{"_id": 1,"n": 1}""",
            """{"_id": 2,"k": {"r": 61}}""", """{"_id": 2,"k": {"r": 3}}""",
        ];
        Assert.Equal(documents, (await Source.ReadAsync(5)).Select(static update => Member(update, "after") as string));
    }

    [Fact]
    public async Task An_update_older_than_the_servers_history_has_the_current_document()
    {
        await shards.ShardAsync(Database);
        await InsertAsync("{_id: 1, r: 1}");
        await ExpectAsync("r 1");
        await RestartAsync();
        await SetAsync("{_id: 1, r: 1}", "{r: 2}");
        var time = (await RunAsync("{find: 'c', filter: {r: 2}}"))["operationTime"].ToJson();
        await SetAsync("{_id: 1, r: 2}", "{r: 3}");
        var restore = await shards.DiscardLowHistoryAsync();
        var readPast = $"{{find: 'c', readConcern: {{level: 'snapshot', atClusterTime: {time}}}}}";
        await Eventually.Holds(async () => await Record.ExceptionAsync(() => RunAsync(readPast)) is MongoCommandException { Code: 239 });
        await restore();
        Assert.Equal("""{"_id": 1,"r": 3}""", Member((await Source.ReadAsync(1))[0], "after"));
    }

    [Fact]
    public async Task A_lookup_in_a_dropped_collection_does_not_fail_the_task()
    {
        await shards.ShardAsync(Database);
        await InsertAsync("{_id: 1, r: 1}");
        await ExpectAsync("r 1");
        await RestartAsync();
        await SetAsync("{_id: 1, r: 1}", "{r: 2}");
        await RunAsync("{dropDatabase: 1}");
        await ExpectAsync("u 1");
    }

    [Fact]
    public async Task A_restarted_snapshot_reads_both_documents_with_one_id()
    {
        Settings["max.batch.size"] = "1";
        await shards.ShardAsync(Database);
        await ExpectAcrossRestartsAsync(await InsertTwinsAsync());
    }

    [Theory]
    [InlineData(1, 100)]
    [InlineData(100, 1)]
    public async Task An_incremental_snapshot_reads_both_documents_with_one_id(int chunkSize, int batchSize)
    {
        (Settings["incremental.snapshot.chunk.size"], Settings["max.batch.size"]) = ($"{chunkSize}", $"{batchSize}");
        (Settings["snapshot.mode"], Settings["signal.data.collection"]) = ("no_data", Database + ".signals");
        await shards.ShardAsync(Database);
        var documents = await InsertTwinsAsync();
        await StartAsync();
        await RunAsync("{insert: 'signals', documents: [{_id: 0, type: 'execute-snapshot', data: {'data-collections': ['.*c']}}]}");
        await ExpectAsync("c 0");
        await ExpectAcrossRestartsAsync(documents);
    }

    [Fact]
    public async Task The_sink_moves_a_document_to_another_shard_within_a_batch()
    {
        await shards.ShardAsync(Database);
        await using var sink = CreateSink(null);
        await WriteAsync(
            sink, "{_id: 1, r: 1}", "{_id: 1, r: 60}", "{_id: 2, r: 60}", "{_id: 3, r: [1]}", "{_id: 2, r: 2}", "{_id: 4, r: 4}");
        await ExpectStoredAsync("{_id: 1, r: 60}", "{_id: 2, r: 2}", "{_id: 4, r: 4}");
        Assert.Equal(3, Assert.Single(sink.DeadLetters).Record.Offset);
    }

    // With the shard key in the filters, the router blames the first write of the batch, which the shard has already applied.
    [Fact]
    public async Task The_sink_applies_change_stream_events_that_change_shard_keys()
    {
        await shards.ShardAsync(Database);
        await InsertAsync("{_id: 1, r: 1}", "{_id: 2, r: 1}", "{_id: 3, r: 1}");
        await using var sink = CreateSink("com.mongodb.kafka.connect.sink.cdc.mongodb.ChangeStreamHandler");
        await WriteAsync(sink, Replace(1, 2), Replace(2, 60), "{operationType: 'delete', documentKey: {r: 1, _id: 3}}");
        await ExpectStoredAsync("{_id: 1, r: 2}", "{_id: 2, r: 60}");
        Assert.Empty(sink.DeadLetters);

        static string Replace(int id, int key) =>
            $"{{operationType: 'replace', documentKey: {{r: 1, _id: {id}}}, fullDocument: {{_id: {id}, r: {key}}}}}";
    }

    private static Task WriteAsync(SinkHarness sink, params string[] values) =>
        sink.WriteAsync(Array.ConvertAll(values, static value => new ConnectRecord { Topic = "c", Value = value }));

    private Task SetAsync(string filter, string fields) => Collection().UpdateOneAsync(filter, $"{{$set: {fields}}}");

    /// <summary>Inserts each id into both shards, once with two types of number, and returns the documents as records have them.</summary>
    private async Task<string[]> InsertTwinsAsync()
    {
        string[] documents =
        [
            """{"_id": 1,"r": 1}""", """{"_id": 1,"r": 60}""", """{"_id": 2,"r": 1}""", """{"_id": {"$numberLong": "2"},"r": 60}""",
            """{"_id": 3,"r": 1}""", """{"_id": 3,"r": 60}""",
        ];
        await InsertAsync(documents);
        return documents;
    }

    /// <summary>Restarts the task after each batch, and expects each document once.</summary>
    private async Task ExpectAcrossRestartsAsync(string[] documents)
    {
        List<ConnectRecord> records = [];
        while (records.Count < documents.Length && !records.Exists(static record => Summary(record) == "r 3"))
        {
            records.AddRange(await Source.ReadAsync(1));
            await RestartAsync();
        }

        Assert.Equal(documents.Order(), records.Select(static record => (string)Member(record, "after")!).Order());
    }

    private async Task ExpectStoredAsync(params string[] documents) =>
        Assert.Equal(documents.Select(BsonDocument.Parse), await Collection().Find("{}").Sort("{_id: 1}").ToListAsync());

    private SinkHarness CreateSink(string? handler)
    {
        Dictionary<string, string?> settings =
            new() { ["connection.uri"] = Set.Uri, ["database"] = Database, ["change.data.capture.handler"] = handler };
        return new(() => PluginHarness.Create<MongoSinkConnector>(settings)) { ToleratesErrors = true };
    }
}
