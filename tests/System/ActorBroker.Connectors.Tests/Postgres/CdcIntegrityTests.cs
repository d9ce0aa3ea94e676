using ActorBroker.Connect;
using ActorBroker.Connectors.Tests.Debezium;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcIntegrityTests(CdcServer server) : CdcTestBase(server)
{
    private const string Parted = "CREATE TABLE p (LIKE t INCLUDING ALL) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p DEFAULT";

    [Theory]
    [InlineData("CREATE TABLE x (LIKE t INCLUDING ALL)", "DROP TABLE t; ALTER TABLE x RENAME TO t", "public.t", "swap")]
    [InlineData("SELECT", "DROP TABLE t", "public.t", "dropped")]
    [InlineData("SELECT", "TRUNCATE t", "public.t", "truncated")]
    [InlineData("SELECT", "ALTER TABLE t ADD w int DEFAULT 4", "public.t", "filled")]
    [InlineData("SELECT", "ALTER TABLE t ALTER v TYPE int USING length(v)", "public.t", "converted")]
    [InlineData("SELECT", "ALTER TABLE t SET UNLOGGED", "publication dbz_publication", "public.t")]
    [InlineData("SELECT", "ALTER TABLE t DROP v, ADD v text", "public.t", "filled")]
    [InlineData("SELECT", "ALTER TABLE t RENAME id TO n", "public.t", "renamed")]
    [InlineData("ALTER TABLE t ADD g int GENERATED ALWAYS AS (-id) STORED", "SELECT", "generated columns", "public.t.g")]
    [InlineData("CREATE TABLE p (id int PRIMARY KEY DEFERRABLE)", "SELECT", "deferrable primary keys", "public.p")]
    [InlineData(Parted, "ALTER TABLE p DETACH PARTITION p1", "public.p", "partition")]
    [InlineData(Parted, "TRUNCATE p1", "public.p", "partition")]
    [InlineData(Parted, "CREATE TABLE p2 PARTITION OF p FOR VALUES IN (1); ALTER TABLE t ALTER id TYPE bigint", "", "")]
    public async Task A_change_without_events_is_found_after_a_stop_and_stays(string setup, string change, string subject, string text)
    {
        Set("table.include.list=public.[tp]", "publish.via.partition.root=true");
        await SqlAsync(setup);
        await SnapshotAsync();
        await StopAsync();
        await SqlAsync(change);
        await Source.CatchUpAsync();
        await StopAsync();
        await Source.CatchUpAsync();

        Assert.Equal(subject, string.Join(' ', Source.Problems.Keys));
        Assert.All(Source.Problems.Values, problem => Assert.Contains(text, problem));
    }

    [Theory]
    [InlineData("system_id", "1", "another database cluster")]
    [InlineData("timeline", 7L, "timeline 7")]
    public async Task An_offset_of_another_history_fails_until_a_snapshot_is_allowed(string member, object value, string cause)
    {
        await SqlAsync("INSERT INTO t VALUES (1)");
        await SnapshotAsync();
        await StopAsync();
        Source.SetOffset(new(Partition, new Dictionary<string, object?>(Source.GetOffset(Partition)!) { [member] = value }));
        Assert.Contains(cause, (await Assert.ThrowsAsync<InvalidOperationException>(Source.ReadBatchAsync)).Message);
        await StopAsync();
        Set("snapshot.mode=when_needed");

        // The task crashes before its first commit, and must still find the delete.
        Assert.Equal("r1", Brief(await Source.ReadAsync(1)));
        await StopAsync();
        await SqlAsync("DELETE FROM t");
        Assert.Equal("d1 tombstone", Brief(await SnapshotAsync()));
        Assert.Contains("all tables", Source.Problems.Keys);
    }

    [Fact]
    public async Task A_promotion_keeps_only_the_offsets_before_it_valid()
    {
        await SnapshotAsync();
        await StopAsync();
        var before = Source.GetOffset(Partition)!;
        await Server.WriteFileAsync("recovery.signal", "");
        await SqlAsync("ALTER SYSTEM SET restore_command = 'false'");
        await CrashServerAsync();
        Assert.Equal("c1", Brief(await ChangesAsync("INSERT INTO t VALUES (1)")));
        await CommitAndStopAsync();

        var after = Source.GetOffset(Partition)!;
        Source.SetOffset(new(Partition, new Dictionary<string, object?>(after) { ["timeline"] = before["timeline"] }));
        Assert.Contains("forked", (await Assert.ThrowsAsync<InvalidOperationException>(Source.ReadBatchAsync)).Message);
    }

    [Fact]
    public async Task A_row_with_null_in_its_unique_key_has_no_key()
    {
        await SqlAsync("CREATE TABLE u (a int UNIQUE); INSERT INTO u VALUES (2)");

        Assert.Equal("{a:2}", Json(Assert.Single(await SnapshotAsync()).Key));
        Assert.Null(Assert.Single(await ChangesAsync("INSERT INTO u VALUES (NULL)")).Key.Value);
        Assert.Contains("NULL", Source.Problems["public.u"]);
    }

    [Fact]
    public async Task A_verification_does_not_clear_a_lost_value()
    {
        await SqlAsync("ALTER TABLE t ADD n numeric(3); INSERT INTO t VALUES (1, '', 'NaN')");
        await Source.ServeAsync(static async source => source.OnVerified(null, await source.CatchUpAsync(default)));
        await Source.CatchUpAsync();

        Assert.Contains("public.t.n was delivered as null", Source.Problems["public.t"]);
    }

    [Fact]
    public async Task Hiding_a_key_column_logs_a_warning()
    {
        Set("column.exclude.list=public.t.id");
        await SnapshotAsync();

        Assert.Contains("public.t.id is masked or excluded", Log);
    }

    [Fact]
    public async Task The_frozen_members_of_an_offset_are_read()
    {
        await SnapshotAsync();
        await StopAsync();
        Source.SetOffset(new(Partition, new Dictionary<string, object?>(Source.GetOffset(Partition)!)
        {
            ["unlogged_changes"] = """[["public.u","A stored reason."]]""",

            // The table public.t, with the OID 1.
            ["captured_tables"] = "G34AABwJduyEG8fgTiBuS335iFrElMX2h8Pbbcc0SnoKHT3ZNKFWN1EiISSlCCUAN1klWD+Dw8jIAjza"
                + "o9iVIfCwsdaqZoIJUy1dOFIwL0SU9Llvcq5QppMCM50yJV2Gw1T7fw==",
        }));
        await Source.CatchUpAsync();

        Assert.StartsWith("A stored reason.", Source.Problems["public.u"]);
        Assert.Contains("swap", Source.Problems["public.t"]);
    }

    [Fact]
    public async Task A_null_key_fails_its_repair_but_not_the_task()
    {
        await SnapshotAsync();

        await Assert.ThrowsAsync<NotSupportedException>(() => Source.RecaptureAsync("public.t", new string?[1]));
        Assert.Equal("c1", Brief(await ChangesAsync("INSERT INTO t VALUES (1)")));
    }

    [Fact]
    public async Task A_partitioned_table_is_verified_under_its_published_name()
    {
        await SqlAsync(Parted);
        await SnapshotAsync();
        await using var tables = await ((IVerifiableSource)Create()).OpenTablesAsync(default);

        Assert.Equal(["public.p1", "public.t"], (await tables.ListAsync(default)).Select(static table => table.SkipReason ?? table.Name));
    }

    [Fact]
    public async Task An_excluded_column_stays_hidden_in_a_shadow_table()
    {
        Set("column.exclude.list=public.t.v");
        await SnapshotAsync();

        Assert.Equal("c1", Brief(await ChangesAsync("CREATE TABLE pgosc_st_t_0a1b2c AS SELECT 1 AS id, 'secret' AS v")));
        await CommitAndStopAsync();
        Set("shadow.tables.inherit.rules=false");
        Assert.Equal("c2,open", Brief(await ChangesAsync("INSERT INTO pgosc_st_t_0a1b2c VALUES (2, 'open')")));
    }

    [Fact]
    public async Task A_replica_identity_that_cannot_be_set_lets_writes_pass()
    {
        Set("replica.identity.autoset.values=public.t:FULL", "snapshot.lock.timeout.ms=50");
        await using var reader = await ConnectAsync();
        await SqlAsync("BEGIN; TABLE t", reader);
        await Source.WaitForProblemAsync("the replica identity of public.t");
        await SqlAsync("INSERT INTO t VALUES (1)");
        await SqlAsync("COMMIT", reader);

        Assert.Equal("r1", Brief(await SnapshotAsync()));
        Assert.Empty(Source.Problems);
    }

    [Fact]
    public async Task A_scan_has_each_row_once_and_masked()
    {
        Set("column.mask.with.1.chars=public.t.v");
        await SqlAsync("INSERT INTO t SELECT generate_series(1, 20003), 'secret'");

        var rows = await VerifiedSource.ScanAsync(Create(), "public.t");
        Assert.Equal(string.Join(' ', Enumerable.Range(1, 20003).Select(static id => $"r{id},*")), Brief(rows));
    }

    [Fact]
    public async Task Catching_up_includes_an_asynchronous_commit()
    {
        await SnapshotAsync();
        await SqlAsync("SET synchronous_commit = off; INSERT INTO t VALUES (1)");

        Assert.Equal("c1", Brief(await Source.CatchUpAsync()));
    }

    [Fact]
    public async Task Keys_of_all_types_are_captured_again_as_reads_and_deletes()
    {
        Set("max.queue.size.in.bytes=10", "tombstones.on.delete=false");
        await SqlAsync("""
            CREATE TABLE a AS SELECT generate_series(1, 3) n, 'é'::char(3) s, 'xy'::bytea b, 1.5::numeric(5, 2) d, 2.50 v, current_date dt,
                now() tz, current_date::timestamp ts, current_date::timestamptz z, localtime t, true f, gen_random_uuid() u;
            ALTER TABLE a ADD PRIMARY KEY (n, s, b, d, v, dt, tz, ts, z, t, f, u)
            """);
        var rows = await SnapshotAsync();
        await ChangesAsync("DELETE FROM a WHERE n = 1");

        var again = await Source.RecaptureAsync("public.a", [.. rows.Select(VerifiedSource.KeyOf)]);
        Assert.Equal(["d", "r", "r"], again.Select(static record => Value(record)["op"]));
        Assert.Equal(rows.Select(static record => Json(record.Key)), again.Select(static record => Json(record.Key)));
    }
}
