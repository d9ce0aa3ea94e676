using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Debezium.Transforms;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;

namespace ActorBroker.Connectors.Tests.MongoDb;

/// <summary>The content of the source's records, which is Debezium's.</summary>
public sealed class MongoRecordTests(SharedMongo mongo) : MongoTestBase(mongo)
{
    [Fact]
    public async Task A_late_lookup_shows_the_newest_document_or_none_and_a_replacement_has_no_description()
    {
        await InsertIdsAsync([1, 2]);
        await ExpectAsync("r 1", "r 2");
        await RestartAsync();
        await UpdateAsync("{_id: 1}", "{$set: {n: 1}}");
        await UpdateAsync("{_id: 1}", "{n: 2}");
        await UpdateAsync("{_id: 2}", "{$set: {n: 3}}");
        await DeleteAsync("{_id: 2}");
        var records = await Source.ReadAsync(5);
        Assert.Equal("u 1, u 1, u 2, d 2, - 2", string.Join(", ", records.Select(Summary)));
        Assert.Equal("""{"_id": 1,"n": 2}""", Member(records[0], "after"));
        Assert.Null(Member(records[1], "updateDescription"));
        Assert.Null(Member(records[2], "after"));
    }

    [Fact]
    public async Task Stored_images_are_exact_and_lack_the_excluded_fields()
    {
        Settings["capture.mode"] = "change_streams_update_full_with_pre_image";
        (Settings["capture.mode.full.update.type"], Settings["field.exclude.list"]) = ("post_image", "*.c.pin");
        await RunAsync("{create: 'c', changeStreamPreAndPostImages: {enabled: true}}");
        await InsertAsync("{_id: 1, n: 0, pin: 5}");
        await ExpectAsync("r 1");
        await RestartAsync();
        await UpdateAsync("{_id: 1}", "{$set: {n: 1, pin: 6}}");
        await DeleteAsync("{_id: 1}");
        Assert.Equal(
            ["""{"_id": 1,"n": 0} > {"_id": 1,"n": 1}""", """{"_id": 1,"n": 1} > """],
            (await Source.ReadAsync(3)).Take(2).Select(static record => $"{Member(record, "before")} > {Member(record, "after")}"));
    }

    [Fact]
    public async Task An_update_describes_removed_fields_and_shortened_arrays()
    {
        Settings["capture.mode"] = "change_streams";
        await InsertAsync($"{{_id: 1, a: {{b: 1}}, stops: [1, 2, 3, 4, 5, 6], text: '{new string('w', 300)}'}}");
        await ExpectAsync("r 1");
        await UpdateAsync("{_id: 1}", "{$unset: {'a.b': 1}}");
        await UpdateAsync("{_id: 1}", "[{$set: {stops: {$slice: ['$stops', 5]}}}]");
        var updates = (await Source.ReadAsync(2)).Select(static record => (ConnectStruct)Member(record, "updateDescription")!).ToList();
        Assert.Equal(new object?[] { new List<object?> { "a.b" }, "{}", null }, updates[0].Values.ToArray());
        var truncated = (ConnectStruct)Assert.Single((IEnumerable<object?>)updates[1]["truncatedArrays"]!)!;
        Assert.Equal("stops 5", $"{truncated["field"]} {truncated["size"]}");
    }

    [Fact]
    public async Task Keys_are_the_same_in_the_snapshot_and_the_stream()
    {
        Settings["tombstones.on.delete"] = "false";
        await InsertAsync("{_id: null}", "{_id: NumberLong(8)}", "{_id: {a: 4e7, b: [1, 'x']}}", "{_id: HexData(0, '0a')}");
        string[] keys = ["null", "8", """{"a": 4.0E7,"b": [1,"x"]}""", """{"$binary": {"base64": "Cg==","subType": "00"}}"""];
        await ExpectAsync([.. keys.Select(static key => "r " + key)]);
        await DeleteAsync("{}");
        Assert.Equal(keys.Select(static key => "d " + key).Order(), (await Source.ReadAsync(4)).Select(Summary).Order());
    }

    [Fact]
    public async Task Documents_that_the_driver_cannot_parse_are_captured()
    {
        var deep = string.Concat(Enumerable.Repeat("{\"d\": ", 150)) + "1" + new string('}', 150);
        RawBsonDocument Odd(byte id) => RawDocument.Of(
        [
            new(BsonType.Int32, "_id"u8.ToArray(), new byte[] { id, 0, 0, 0 }),
            new(BsonType.String, "text"u8.ToArray(), new byte[] { 2, 0, 0, 0, 0xC0, 0 }),
            new(BsonType.Binary, "uuid"u8.ToArray(), new byte[] { 1, 0, 0, 0, 4, 7 }),
            new(BsonType.Document, "deep"u8.ToArray(), BsonCodec.Encode(BsonCodec.Parse(deep, "The test's document"))),
        ]).ToDriver();
        foreach (var id in new byte[] { 1, 2 })
        {
            await Collection().InsertOneAsync(Odd(id));
            Assert.Equal(
                $"{{\"_id\": {id},\"text\": \"\uFFFD\",\"uuid\": {{\"$binary\": \"Bw==\",\"$type\": \"04\"}},\"deep\": {deep}}}",
                Member(Assert.Single(await Source.ReadAsync(1)), "after"));
        }
    }

    [Fact]
    public async Task Lists_match_whole_names_in_any_case_and_drops_and_renames_have_no_records()
    {
        Settings["collection.include.list"] = $"{Database}.bikes, {Database}.dock \\d";
        await StartAsync();
        foreach (var name in new[] { "ebikes", "BIKES", "dock 12", "dock 1" })
        {
            await RunAsync($"{{insert: '{name}', documents: [{{_id: 1}}]}}");
        }

        await RunAsync("{drop: 'dock 1'}");
        await MongoReplicaSet.RunAsync(Set.Client, "admin", $"{{renameCollection: '{Database}.BIKES', to: '{Database}.dock 2'}}");
        await RunAsync("{insert: 'dock 2', documents: [{_id: 2}]}");
        Assert.Equal(["BIKES", "dock_1", "dock_2"], (await Source.ReadAsync(3)).Select(static record => record.Topic.Split('.')[2]));
    }

    [Fact]
    public async Task Skipped_operations_and_the_pipeline_drop_changes_and_heartbeats_continue()
    {
        (Settings["skipped.operations"], Settings["heartbeat.interval.ms"]) = ("u", "600000");
        Settings["cursor.pipeline"] = "[{$match: {'fullDocument.draft': null}}]";
        await StartAsync();
        Assert.Equal("__debezium-heartbeat.p", Assert.Single(await Source.ReadAsync(1)).Topic);
        await InsertAsync("{_id: 1, draft: true}", "{_id: 2}");
        await UpdateAsync("{_id: 2}", "{n: 1}");
        await DeleteAsync("{_id: 2}");
        await ExpectAsync("c 2", "d 2", "- 2");
    }

    [Fact]
    public async Task A_transaction_is_split_into_batches_and_continues_after_a_restart_with_its_numbers()
    {
        (Settings["provide.transaction.metadata"], Settings["max.batch.size"]) = ("true", "3");
        await RunAsync("{create: 'c'}");
        await StartAsync();
        using var session = await Set.Client.StartSessionAsync();
        session.StartTransaction();
        await Collection().InsertOneAsync(session, new BsonDocument("_id", "aborted"));
        await session.AbortTransactionAsync();
        session.StartTransaction();
        await Collection().InsertManyAsync(session, Enumerable.Range(1, 4).Select(static id => new BsonDocument("_id", id)));
        await session.CommitTransactionAsync();
        Assert.Equal(["c 1", "c 2"], (await Source.ReadAsync(3)).Skip(1).Select(Summary));
        await RestartAsync();
        var rest = await Source.ReadAsync(3);
        Assert.Equal(
            "c 3 3 END 4",
            $"{Summary(rest[0])} {((ConnectStruct)Member(rest[0], "transaction")!)["total_order"]} "
            + $"{Member(rest[2], "status")} {Member(rest[2], "event_count")}");
    }

    [Fact]
    public async Task The_offset_has_Debeziums_members_and_the_logical_table_router_accepts_the_records()
    {
        await StartAsync();
        var time = (await RunAsync("{insert: 'c', documents: [{_id: 1}]}"))["opTime"]["ts"].AsBsonTimestamp;
        var router = PluginHarness.Create<LogicalTableRouter>(new() { ["topic.regex"] = ".*", ["topic.replacement"] = "all" });
        var routed = router.Apply(Assert.Single(await Source.ReadAsync(1)))!;
        Assert.Equal("""all {"_id": 1}""", $"{routed.Topic} {Member(routed, "after")}");
        await RestartAsync();
        var offset = Source.GetOffset(Partition)!;
        Assert.Equal("sec ord resume_token", string.Join(' ', offset.Keys));
        Assert.Equal($"{time.Timestamp} {time.Increment}", $"{offset["sec"]} {offset["ord"]}");
    }
}
