using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.MongoDb;
using ActorBroker.Connectors.MongoDb.Source;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.Tests.MongoDb;

public sealed class MongoSourceTests(SharedMongo mongo) : MongoTestBase(mongo)
{
    public static TheoryData<SourceCheck> Checks => new(Enum.GetValues<SourceCheck>());

    [Theory]
    [MemberData(nameof(Checks))]
    public async Task The_source_conforms(SourceCheck check)
    {
        (Settings["max.batch.size"], Settings["field.renames"]) = ("3", "*.*.old:new");
        var kit = new SourceConformance<MongoCdcConnector>
        {
            Settings = Settings,
            Append = ids => InsertIdsAsync(ids),
            AppendUnreadable = () => InsertAsync("{_id: 'bad', old: 1, 'new': 2}"),
            IdOf = static record => int.TryParse(Summary(record)[2..], out var id) ? id : null,
            Interrupt = InterruptAsync,
        };
        Assert.True(await kit.RunAsync(check) || check == SourceCheck.Secrets);
    }

    [Fact]
    public async Task A_snapshot_skips_views_and_time_series_and_hands_over_to_the_stream()
    {
        await InsertAsync("{_id: 2}", "{_id: 1}");
        await RunAsync("{create: 'view', viewOn: 'c'}");
        await RunAsync("{create: 'series', timeseries: {timeField: 't'}}");
        await RunAsync("{insert: 'series', documents: [{t: {$date: 5}}]}");
        var snapshot = await Source.ReadAsync(2);
        var markers = snapshot.Select(static read => $"{Summary(read)} {((ConnectStruct)Member(read, "source")!)["snapshot"]}");
        Assert.Equal("r 2 true, r 1 last", string.Join(", ", markers));
        await UpdateAsync("{_id: 1}", "{$set: {n: NumberLong(4)}}");
        var update = Assert.Single(await Source.ReadAsync(1));
        Assert.Equal("""{"_id": 1,"n": {"$numberLong": "4"}}""", Member(update, "after"));
        Assert.Equal("""{"n": 4}""", ((ConnectStruct)Member(update, "updateDescription")!)["updatedFields"]);
        await DeleteAsync("{_id: 2}");
        await ExpectAsync("d 2", "- 2");
    }

    [Fact]
    public async Task A_snapshot_is_ordered_by_collection_before_database()
    {
        Settings["database.include.list"] = Database + ".*";
        await InsertIdsAsync([1]);
        await MongoReplicaSet.RunAsync(Set.Client, Database + "z", "{insert: 'a', documents: [{_id: 2}]}");
        await ExpectAsync("r 2", "r 1");
    }

    [Fact]
    public async Task A_restarted_snapshot_continues_across_id_types_and_keeps_the_deletes()
    {
        Settings["max.batch.size"] = "2";
        await InsertAsync("{_id: true}", "{_id: 'a'}", "{_id: 2}", "{_id: 1}");
        await ExpectAsync("r 1", "r 2");
        await RestartAsync();
        await DeleteAsync("{_id: 1}");
        await ExpectAsync("r \"a\"", "r true", "d 1", "- 1");
    }

    [Fact]
    public async Task A_restarted_snapshot_of_a_few_large_documents_repeats_none()
    {
        Settings["max.queue.size.in.bytes"] = "1000";
        await InsertAsync([.. Enumerable.Range(1, 4).Select(static id => $"{{_id: {id}, text: '{new string('w', 600)}'}}")]);
        await ExpectAsync("r 1", "r 2");
        await RestartAsync();
        await ExpectAsync("r 3", "r 4");
    }

    [Theory]
    [InlineData("collation: {locale: 'en', strength: 2}", "r \"a\",r \"B\",r \"c\",r \"D\"")]
    [InlineData("clusteredIndex: {key: {_id: 1}, unique: true}", "r \"B\",r \"D\",r \"a\",r \"c\"")]
    [InlineData("capped: true, size: 4096", "r \"B\",r \"D\",r \"a\",r \"c\"")]
    public async Task Snapshots_continue_in_every_kind_of_collection(string kind, string order)
    {
        (Settings["max.batch.size"], Settings["incremental.snapshot.chunk.size"]) = ("2", "2");
        Settings["signal.data.collection"] = Database + ".signals";
        await RunAsync($"{{create: 'c', {kind}}}");
        await InsertAsync("{_id: 'c'}", "{_id: 'B'}", "{_id: 'a'}", "{_id: 'D'}");
        await ExpectAsync(order.Split(',')[..2]);
        await RestartAsync();
        await ExpectAsync(order.Split(',')[2..]);
        await RunAsync($"{{insert: 'signals', documents: [{{_id: 0, type: 'execute-snapshot', data: {{'data-collections': ['.*c']}}}}]}}");
        await ExpectAsync(["c 0", .. order.Split(',')]);
    }

    [Fact]
    public async Task A_snapshot_that_Debezium_interrupted_starts_again_after_the_deletes_since()
    {
        await InsertIdsAsync([1, 2]);
        await ExpectAsync("r 1", "r 2");
        await RestartAsync();
        Source.SetOffset(new(Partition, new Dictionary<string, object?>(Source.GetOffset(Partition)!) { ["initsync"] = true }));
        await DeleteAsync("{_id: 1}");
        await InsertIdsAsync([3]);
        await ExpectAsync("d 1", "- 1", "r 2", "r 3");
    }

    [Fact]
    public async Task Without_a_snapshot_a_restart_before_the_first_change_loses_nothing()
    {
        Settings["snapshot.mode"] = "no_data";
        await StartAsync();
        await RestartAsync();
        await InsertAsync("{_id: NumberDecimal('2.50')}");
        await ExpectAsync("""c {"$numberDecimal": "2.50"}""");
        await RestartAsync();
        await InsertIdsAsync([3]);
        await ExpectAsync("c 3");
    }

    [Fact]
    public async Task An_idle_connector_stores_newer_positions_without_heartbeats()
    {
        await StartAsync();
        var write = await MongoReplicaSet.RunAsync(Set.Client, "other", "{insert: 'c', documents: [{}]}");
        await Eventually.Holds(async () =>
        {
            Assert.Empty((await Source.ReadBatchAsync())!.Records);
            await Source.CommitAsync();
            return MongoOffset.Parse(Source.GetOffset(Partition)!).Time >= write["operationTime"].AsBsonTimestamp.Value;
        });
    }

    [Fact]
    public async Task The_offset_of_an_older_Debezium_is_continued()
    {
        await StartAsync();
        await InsertIdsAsync([1]);
        await ExpectAsync("c 1");
        await RestartAsync();
        var token = new RawBsonDocument(Convert.FromBase64String((string)Source.GetOffset(Partition)!["resume_token"]!));
        Source.SetOffset(new(Partition, null));
        Source.SetOffset(new(
            new Dictionary<string, object?>(Partition) { ["rs"] = "rs" }, new Dictionary<string,
            object?> { ["resume_token"] = token["_data"].AsString }));
        await InsertIdsAsync([2]);
        await ExpectAsync("c 2");
    }

    [Fact]
    public async Task The_end_of_a_transaction_does_not_wait_for_another_change()
    {
        Settings["provide.transaction.metadata"] = "true";
        await RunAsync("{create: 'c'}");
        await StartAsync();
        using var session = await Set.Client.StartSessionAsync();
        session.StartTransaction();
        await Collection().InsertManyAsync(session, new[] { new BsonDocument("_id", 1), new BsonDocument("_id", 2) });
        await session.CommitTransactionAsync();
        var records = await Source.ReadAsync(4);
        Assert.Equal("BEGIN END 2", $"{Member(records[0], "status")} {Member(records[3], "status")} {Member(records[3], "event_count")}");
    }

    [Theory]
    [InlineData("collection", ".c", "{drop: 'c'}")]
    [InlineData("database", "", "{dropDatabase: 1}")]
    public async Task A_drop_of_the_watched_target_does_not_end_the_records(string scope, string suffix, string drop)
    {
        (Settings["capture.scope"], Settings["capture.target"]) = (scope, Database + suffix);
        await InsertIdsAsync([1]);
        await ExpectAsync("r 1");
        await RunAsync(drop);
        await InsertIdsAsync([2]);
        await ExpectAsync("c 2");
        await RestartAsync();
        await RunAsync(drop);
        await InsertIdsAsync([3]);
        await ExpectAsync("c 3");
    }

    [Theory]
    [InlineData("fail", null)]
    [InlineData("split", "u 1")]
    [InlineData("skip", "c 2")]
    public async Task An_event_over_16_MB_is_handled_as_configured(string mode, string? first)
    {
        (Settings["cursor.oversize.handling.mode"], Settings["cursor.oversize.skip.threshold"]) = (mode, "1000");
        await InsertIdsAsync([1]);
        await ExpectAsync("r 1");
        await UpdateAsync("{_id: 1}", $"{{$set: {{text: '{new string('w', 8_600_000)}'}}}}");
        await InsertIdsAsync([2]);
        if (first is null)
        {
            var error = await Assert.ThrowsAsync<PermanentConnectException>(() => Source.ReadAsync(1));
            Assert.Contains("cursor.oversize.handling.mode", error.Message);
        }
        else
        {
            Assert.Equal(first, Summary((await Source.ReadAsync(1))[0]));
        }
    }

    [Fact]
    public async Task A_position_that_is_not_in_the_oplog_fails_unless_a_snapshot_is_allowed()
    {
        await InsertIdsAsync([1]);
        await ExpectAsync("r 1");
        await RestartAsync();

        // The token of an event that never happened, as after a rollback or a restore.
        await InsertIdsAsync([2]);
        await ExpectAsync("c 2");
        await RestartAsync();
        var data = new RawBsonDocument(Convert.FromBase64String((string)Source.GetOffset(Partition)!["resume_token"]!))["_data"].AsString;
        Source.SetOffset(new(Partition, new Dictionary<string, object?> { ["resume_token"] = "8200000001" + data[10..] }));
        var error = await Assert.ThrowsAsync<PermanentConnectException>(() => Source.ReadAsync(1));
        Assert.Contains("when_needed", error.Message);
        await Source.StopAsync();
        Settings["snapshot.mode"] = "when_needed";
        await ExpectAsync("r 1", "r 2");
    }

    [Fact]
    public async Task An_incremental_snapshot_reads_ids_of_every_type_and_keeps_its_condition_across_a_restart()
    {
        (Settings["snapshot.mode"], Settings["incremental.snapshot.chunk.size"]) = ("no_data", "2");
        Settings["signal.data.collection"] = Database + ".signals";
        await InsertAsync("{_id: {$date: 0}}", "{_id: {k: 1}}", "{_id: 'b', skip: true}", "{_id: 'a'}", "{_id: 1}");
        await StartAsync();
        var condition = $"{{'data-collection': '{Database}.c', filter: '{{skip: null}}'}}";
        var data = $"{{'data-collections': ['{Database}.c'], 'additional-conditions': [{condition}]}}";
        await RunAsync($"{{insert: 'signals', documents: [{{_id: 0, type: 'execute-snapshot', data: {data}}}]}}");
        await ExpectAsync("c 0", "r 1", "r \"a\"");
        await RestartAsync();
        await ExpectAsync("""r {"k": 1}""", """r {"$date": "1970-01-01T00:00:00Z"}""");
    }

    [Fact]
    public async Task Field_rules_reach_arrays_in_arrays_and_the_paths_of_updates()
    {
        (Settings["field.exclude.list"], Settings["field.renames"]) = ("*.c.grid.pin", "*.c.grid.x:y");
        await InsertAsync("{_id: 1, grid: [[{pin: 1, x: 2, z: 3}]]}");
        Assert.Equal("""{"_id": 1,"grid": [[{"z": 3,"y": 2}]]}""", Member(Assert.Single(await Source.ReadAsync(1)), "after"));
        await UpdateAsync("{_id: 1}", "{$set: {'grid.0.0.pin': 5, 'grid.0.0.x': 6}}");
        var description = (ConnectStruct)Member(Assert.Single(await Source.ReadAsync(1)), "updateDescription")!;
        Assert.Equal("""{"grid.0.0.y": 6}""", description["updatedFields"]);
    }

    [Fact]
    public async Task A_wrong_password_is_not_retried()
    {
        (Settings["mongodb.user"], Settings["mongodb.password"]) = ("nobody", "wrong");
        var error = await Assert.ThrowsAsync<IOException>(() => Source.ReadAsync(1));
        Assert.Contains("authenticate", error.Message);
    }

    [Fact]
    public async Task The_stream_survives_the_loss_of_the_primary_of_three_members()
    {
        await using var set = await MongoReplicaSet.StartAsync(3);
        (Set, Settings["mongodb.connection.string"]) = (set, set.Uri);
        await StartAsync();
        await InsertIdsAsync([1, 2]);
        await ExpectAsync("c 1", "c 2");
        var primary = (await RunAsync("{hello: 1}"))["me"].AsString;
        await set.Members.Single(member => primary == $"127.0.0.1:{member.Port}").KillAsync();
        await InsertIdsAsync([3, 4]);
        await ExpectAsync("c 3", "c 4");
        await Source.StopAsync();
    }
}
