using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcSnapshotTests(CdcServer server) : CdcTestBase(server)
{
    [Fact]
    public async Task Changes_during_the_snapshot_are_delivered_once_after_it()
    {
        Set("max.batch.size=1", "snapshot.fetch.size=2");
        await SqlAsync("INSERT INTO t VALUES (1), (2), (3); CREATE TABLE u AS VALUES (10), (11); CREATE TABLE z ()");
        List<ConnectRecord> records = [.. await Source.ReadAsync(1)];

        records.AddRange(await ChangesAsync("UPDATE t SET v = 'new' WHERE id = 3; INSERT INTO u VALUES (12)"));

        Assert.Equal("r1 r2 r3 r10 r11 u3,new c12", Brief(records));
        Assert.Equal(
            ["first", "true", "last_in_data_collection", "first_in_data_collection", "last", "false", "false"],
            records.Select(static record => Part(record, "source")["snapshot"]));
    }

    [Theory]
    [InlineData(false, false, "d1 tombstone u4,new c12 r0 r2 r3 r4,new r11 r12")]
    [InlineData(false, true, "d1 tombstone u4,new c12 r2 r3 r4,new r11 r12")]
    [InlineData(true, false, "r0 r2 r3 r4,new r11 r12")]
    [InlineData(true, true, "d1 tombstone u4,new r3 r4,new r11 r12")]
    public async Task An_interrupted_snapshot_loses_no_delete(bool isExactlyOnce, bool isCommitted, string expected)
    {
        IsExactlyOnce = isExactlyOnce;
        Set("max.batch.size=2");
        await SqlAsync("CREATE TABLE a AS VALUES (0); INSERT INTO t VALUES (1), (2), (3), (4); CREATE TABLE u AS VALUES (11)");
        Assert.Equal("r0 r1 r2", Brief(await Source.ReadAsync(3)));
        await (isCommitted ? CommitAndStopAsync() : StopAsync());
        await SqlAsync("DELETE FROM t WHERE id = 1; UPDATE t SET v = 'new' WHERE id = 4; INSERT INTO u VALUES (12)");

        Assert.Equal(expected, Brief(await SnapshotAsync()));
        Assert.Equal("c5", Brief(await ChangesAsync("INSERT INTO t VALUES (5)")));
    }

    [Fact]
    public async Task An_exactly_once_snapshot_resumes_after_each_row_of_a_composite_key()
    {
        IsExactlyOnce = true;
        Set("max.batch.size=1");
        await SqlAsync("""
            CREATE TABLE "o'd""d" ("a""; --" text, "B" int, PRIMARY KEY ("B", "a""; --"));
            INSERT INTO "o'd""d" VALUES ('z', 9), ('a', 10), ('it''s', 9)
            """);

        foreach (var expected in new[] { "rit's,9", "rz,9", "ra,10" })
        {
            Assert.Equal(expected, Brief(await Source.ReadAsync(1)));
            await CommitAndStopAsync();
        }

        Assert.Empty(await ChangesAsync());
    }

    [Fact]
    public async Task A_snapshot_starts_over_when_its_tables_change()
    {
        IsExactlyOnce = true;
        Set("max.batch.size=1", "table.exclude.list=public.a");
        await SqlAsync("CREATE TABLE a AS VALUES (0); INSERT INTO t VALUES (1), (2)");
        await Source.ReadAsync(1);
        await CommitAndStopAsync();
        await SqlAsync("DELETE FROM t WHERE id = 1");
        Set("table.exclude.list=");

        Assert.Equal("d1 tombstone r0 r2", Brief(await SnapshotAsync()));
    }

    [Fact]
    public async Task Connector_boundaries_split_neither_a_table_without_a_key_nor_a_transaction()
    {
        (IsExactlyOnce, WorkerSettings["transaction.boundary"]) = (true, "connector");
        Set("max.batch.size=2");
        await SqlAsync("CREATE TABLE a AS VALUES (1), (2), (3)");
        Assert.Equal("r1 r2 r3", await NextTransactionAsync());

        await SqlAsync("INSERT INTO t VALUES (4), (5), (6)");
        await SqlAsync("INSERT INTO t VALUES (7), (8)");

        Assert.Equal("c4 c5 c6", await NextTransactionAsync());
        Assert.Equal("c7 c8", await NextTransactionAsync());
    }

    [Fact]
    public async Task A_table_that_is_rewritten_during_the_snapshot_is_not_read_as_empty()
    {
        Set("max.batch.size=1");
        await SqlAsync("CREATE TABLE a AS VALUES (1), (2); INSERT INTO t VALUES (3)");
        await Source.ReadAsync(1);
        await SqlAsync("ALTER TABLE t ALTER id TYPE bigint");

        Assert.Contains("public.t was rewritten", (await Assert.ThrowsAsync<RetriableConnectException>(SnapshotAsync)).Message);
        await StopAsync();
        Assert.Equal("r1 r2 r3", Brief(await SnapshotAsync()));
    }

    [Theory]
    [InlineData("always", "r1", "r1 r2")]
    [InlineData("no_data", "", "c2")]
    [InlineData("initial_only", "r1", "")]
    public async Task The_mode_decides_what_each_start_reads(string mode, string first, string second)
    {
        Set($"snapshot.mode={mode}");
        await SqlAsync("INSERT INTO t VALUES (1)");
        Assert.Equal(first, Brief(await SnapshotAsync()));
        await StopAsync();
        await SqlAsync("INSERT INTO t VALUES (2)");

        Assert.Equal(second, Brief(await Source.ReadAsync(1)));
        Assert.Equal(mode != "initial_only", await SqlAsync("SELECT EXISTS (SELECT FROM pg_replication_slots)"));
    }

    [Fact]
    public async Task Settings_select_the_tables_and_rows_and_bound_the_batches()
    {
        Set("snapshot.include.collection.list=public.[tu]", "snapshot.select.statement.overrides=public.t", "snapshot.locking.mode=shared",
            "snapshot.select.statement.overrides.public.t=SELECT v, id FROM t WHERE id > current_setting('my.min')::int;",
            "database.initial.statements=SET my.min = 1", "max.queue.size.in.bytes=1", "signal.data.collection=public.u");
        await SqlAsync("CREATE TABLE a AS VALUES (0); INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c'); SELECT 9 INTO u");

        Assert.Equal("r2,b", Brief(await Source.ReadAsync(1)));
        Assert.Equal("r3,c", Brief(await SnapshotAsync()));
    }

    private async Task<string> NextTransactionAsync()
    {
        var records = new List<ConnectRecord>();
        while (true)
        {
            var batch = await Source.ReadBatchAsync();
            records.AddRange(batch!.Records);
            if (batch.Transaction == SourceTransactionAction.Commit && records.Count > 0)
            {
                return Brief(records);
            }
        }
    }
}
