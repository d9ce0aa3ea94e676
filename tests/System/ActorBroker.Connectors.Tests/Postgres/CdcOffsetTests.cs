using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcOffsetTests(CdcServer server) : CdcTestBase(server)
{
    private const string Confirmed = "(SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = 's')::int8";

    [Fact]
    public async Task Restarts_among_overlapping_transactions_lose_and_repeat_nothing()
    {
        Set("max.batch.size=1");
        await SnapshotAsync();
        await using var slow = await ConnectAsync();
        await SqlAsync("BEGIN; INSERT INTO t VALUES (1); SAVEPOINT s; INSERT INTO t VALUES (2)", slow);
        await SqlAsync("INSERT INTO t VALUES (3), (4)");
        await SqlAsync("INSERT INTO t VALUES (5); COMMIT", slow);

        Assert.Equal("c3 c4 c1 c2 c5", Brief(await ReadWithRestartsAsync(5)));
    }

    [Fact]
    public async Task Restarts_among_the_rows_of_a_copy_keep_the_rows_and_their_numbers()
    {
        Set("max.batch.size=1", "provide.transaction.metadata=true");
        await SnapshotAsync();
        await Server.SqlAsync(Database, "COPY t (id) FROM STDIN;\n1\n2\n3\n\\.\n");

        var records = await ReadWithRestartsAsync(5);

        Assert.Equal("BEGIN c1 c2 c3 END", Brief(records));
        Assert.Single(records[1..4].DistinctBy(static record => Part(record, "source")["lsn"]));
        Assert.Equal([1L, 2L, 3L], records[1..4].Select(static record => Part(record, "transaction")["total_order"]));
        Assert.Contains("event_count:3,data_collections:[{data_collection:public.t,event_count:3}]", Json(records[4].Value));
    }

    [Fact]
    public async Task A_delayed_slot_advances_after_the_delay()
    {
        Set("lsn.flush.delay.ms=200");
        await SnapshotAsync();
        await ChangesAsync("INSERT INTO t VALUES (1)");
        await Source.CommitAsync();
        var stored = Source.GetOffset(Partition)!["lsn_commit"];

        await Eventually.Holds(async () =>
        {
            await ChangesAsync();
            return await SqlAsync($"SELECT {Confirmed} = {stored}") is true;
        });
    }

    [Fact]
    public async Task Offsets_in_the_shapes_that_Debezium_stores_resume()
    {
        Set("lsn.flush.mode=manual");
        await SnapshotAsync();
        var start = Source.GetOffset(Partition)!["lsn"];
        var first = Part((await ChangesAsync("INSERT INTO t VALUES (1), (2)"))[0], "source");
        var (lsn, id) = (first["lsn"], first["txId"]);
        (string Expected, (string, object?)[] Members)[] cases =
        [
            ("c1 c2", [("lsn", start), ("txId", id)]),
            ("c1 c2", [("lsn", start), ("snapshot", "INITIAL"), ("snapshot_completed", true), ("last_snapshot_record", true)]),
            ("c1 c2", [("lsn", lsn), ("lsn_proc", start), ("lsn_commit", start), ("txId", id), ("messageType", "BEGIN")]),
            ("c2", [("lsn", lsn), ("lsn_proc", lsn), ("txId", id), ("messageType", "INSERT"), ("lsn_events_processed", 1)]),
            ("c2", [("lsn", lsn), ("lsn_proc", lsn), ("lsn_commit", start), ("txId", id)]),
        ];
        foreach (var (expected, members) in cases)
        {
            await StopAsync();
            Source.SetOffset(new(Partition, members.ToDictionary()));
            Assert.Equal(expected, Brief(await ChangesAsync()));
        }

        await StopAsync();
        Source.SetOffset(new(Partition, new Dictionary<string, object?> { ["lsn"] = start, ["snapshot"] = true }));
        Assert.EndsWith("r1 r2", Brief(await SnapshotAsync()));
    }

    [Fact]
    public async Task The_slot_follows_a_busy_server_while_the_captured_tables_are_quiet()
    {
        await SnapshotAsync();
        await Server.SqlAsync("postgres", "CREATE TABLE busy AS SELECT generate_series(1, 100); DROP TABLE busy");
        var end = (long)(await SqlAsync("SELECT (pg_current_wal_flush_lsn() - '0/0')::int8"))!;

        while ((long)Source.GetOffset(Partition)!["lsn_commit"]! < end)
        {
            Assert.Empty((await Source.ReadBatchAsync())!.Records);
            await Source.CommitAsync();
        }

        await UntilAsync($"{Confirmed} >= {end}");
    }

    [Fact]
    public async Task Only_stored_offsets_are_confirmed()
    {
        await SnapshotAsync();
        var change = Assert.Single(await ChangesAsync("INSERT INTO t VALUES (1)"));
        await UntilAsync($"write_lsn - '0/0' > {Part(change, "source")["lsn"]} FROM pg_stat_replication WHERE write_lsn IS NOT NULL");

        Assert.Equal(Source.GetOffset(Partition)!["lsn_commit"], await SqlAsync($"SELECT {Confirmed}"));
        await StopAsync();
        Assert.Equal("c1", Brief(await ChangesAsync()));
    }

    [Theory]
    [InlineData("SELECT pg_drop_replication_slot('s')", "does not exist", "snapshot.mode=when_needed", "r1")]
    [InlineData(
        "SELECT pg_replication_slot_advance('s', pg_current_wal_lsn())", "is already at", "offset.mismatch.strategy=trust_slot", "")]
    [InlineData(
        """
        ALTER SYSTEM SET max_slot_wal_keep_size = 0; SELECT pg_reload_conf();
        DO $$ BEGIN WHILE (SELECT wal_status <> 'lost' FROM pg_replication_slots) LOOP
            PERFORM pg_switch_wal(), pg_sleep(0.05); CHECKPOINT; END LOOP; END $$;
        ALTER SYSTEM RESET max_slot_wal_keep_size; SELECT pg_reload_conf();
        """,
        "was invalidated", "snapshot.mode=when_needed", "r1")]
    public async Task A_slot_that_lost_changes_fails_the_task_until_the_gap_is_accepted(
        string sql, string error, string remedy, string rows)
    {
        await SnapshotAsync();
        await StopAsync();
        await Server.SqlAsync(Database, $"INSERT INTO t VALUES (1); {sql}");

        Assert.Contains(error, (await Assert.ThrowsAsync<InvalidOperationException>(Source.ReadBatchAsync)).Message);

        await StopAsync();
        Set(remedy);
        Assert.Equal(rows, Brief(await SnapshotAsync()));
        Assert.Equal("c2", Brief(await ChangesAsync("INSERT INTO t VALUES (2)")));
    }

    [Fact]
    public async Task An_offset_beyond_the_end_of_the_wal_fails_the_task()
    {
        await SnapshotAsync();
        await StopAsync();
        Source.SetOffset(new(Partition, new Dictionary<string, object?> { ["lsn"] = 1L << 50 }));

        Assert.Contains("WAL ends at", (await Assert.ThrowsAsync<InvalidOperationException>(Source.ReadBatchAsync)).Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_stream_reconnects_inside_a_transaction_without_repeating_a_change(bool killsServer)
    {
        const int Rows = 8000;
        Set("max.batch.size=100");
        await SnapshotAsync();

        // The transaction is larger than the sockets' buffers.
        await SqlAsync($"INSERT INTO t SELECT generate_series(1, {Rows}), repeat('x', 1500)");
        var before = await Source.ReadAsync(1);
        await (killsServer
            ? CrashServerAsync()
            : SqlAsync("SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name = 'ActorBroker Connect'"));

        var after = await ChangesAsync();

        Assert.Equal(Enumerable.Range(1, Rows), before.Concat(after).Select(static record => (int)Part(record, "after")["id"]!));
        Assert.Contains("Reconnecting", Log);
    }

    [Fact]
    public async Task The_slot_can_be_dropped_on_stop()
    {
        Set("slot.drop.on.stop=true");
        await SnapshotAsync();
        await ChangesAsync();
        await StopAsync();

        Assert.Equal(0L, await SqlAsync("SELECT count(*) FROM pg_replication_slots"));
    }

    private async Task<List<ConnectRecord>> ReadWithRestartsAsync(int count)
    {
        var records = new List<ConnectRecord>();
        while (records.Count < count)
        {
            records.AddRange(await Source.ReadAsync(1));
            await CommitAndStopAsync();
        }

        return [.. records, .. await ChangesAsync()];
    }
}
