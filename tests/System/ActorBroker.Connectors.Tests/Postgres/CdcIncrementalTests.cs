using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcIncrementalTests(CdcServer server) : CdcTestBase(server)
{
    private const string WholeTable = """{"data-collections": ["public.t"]}""";

    [Fact]
    public async Task A_filtered_snapshot_resumes_after_its_last_chunk()
    {
        await StartAsync(rows: 6);
        await SignalAsync("execute-snapshot", """
            {"data-collections": ["\"public\".\"t\""], "additional-conditions": [{"data-collection": "public.t", "filter": "id <> 4"}]}
            """);
        var first = await ReadTableAsync(static records => records.Count > 0);
        await CommitAndStopAsync();

        Assert.Equal("r1 r2", Brief(first));
        Assert.Equal("incremental", Part(first[0], "source")["snapshot"]);
        Assert.Equal("r3 r5 r6", Brief(await ReadTableAsync(_ => Log.Contains("Finished"))));
        Assert.Empty(await ChangesAsync());
    }

    [Fact]
    public async Task A_chunk_does_not_overwrite_changes_that_commit_while_it_is_read()
    {
        await StartAsync(rows: 3);
        await SqlAsync("ALTER TABLE t ADD n int, ALTER v SET STORAGE EXTERNAL; UPDATE t SET v = repeat('x', 3000) WHERE id = 1");
        await ChangesAsync();

        // The lock stops the connector after it has taken the chunk's snapshot and before it reads the chunk's LSN.
        await SqlAsync("SELECT pg_advisory_lock(1)::text; CREATE FUNCTION public.pg_is_in_recovery() RETURNS bool LANGUAGE sql AS "
            + "$$ SELECT pg_advisory_lock(1) WHERE current_setting('transaction_read_only')::bool; SELECT false $$");
        Set("database.initial.statements=SET search_path = public, pg_catalog");
        await CommitAndStopAsync();
        await SignalAsync("execute-snapshot", WholeTable);
        var reading = ReadTableAsync(_ => Log.Contains("Finished"));
        await UntilAsync("EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND NOT granted)");
        await SqlAsync("UPDATE t SET n = 7 WHERE id = 1; DELETE FROM t WHERE id = 2");
        await SqlAsync("SELECT pg_advisory_unlock(1)");

        Assert.Equal($"u1,{new string('x', 3000)},7 d2 tombstone r3", Brief(await reading));
    }

    [Fact]
    public async Task Signals_pause_resume_and_stop_a_snapshot()
    {
        await StartAsync(rows: 3);
        await SqlAsync($"INSERT INTO signals VALUES ('a', 'execute-snapshot', '{WholeTable}'), ('b', 'pause-snapshot', NULL)");
        Assert.DoesNotContain(await ChangesAsync(), IsOfTable);
        await CommitAndStopAsync();
        Assert.Empty(await ChangesAsync());

        await SignalAsync("resume-snapshot", "");
        Assert.Equal("r1 r2", Brief(await ReadTableAsync(static records => records.Count > 0)));
        await SignalAsync("stop-snapshot", "{}");
        Assert.DoesNotContain(await ChangesAsync(), IsOfTable);

        await Source.CommitAsync();
        Assert.DoesNotContain("incremental_snapshot_collections", Source.GetOffset(Partition)!.Keys);
    }

    [Fact]
    public async Task Invalid_signals_are_logged_and_do_not_stop_the_stream()
    {
        await SqlAsync("CREATE TABLE keyless (n int NOT NULL); INSERT INTO keyless VALUES (9), (8), (7); CREATE TABLE private (n int)");
        await StartAsync(rows: 1);
        (string Data, string Warning)[] signals =
        [
            ("{oops", "invalid start"),
            ("""{"data-collections": ["public.private"]}""", "No captured table"),
            ("""{"data-collections": ["public.t"], "type": "blocking"}""", "type incremental"),
            ("""{"data-collections": ["public.keyless"]}""", "needs a primary key"),
            ("""{"data-collections": ["public.t"], "additional-conditions": [{"data-collection": ".*", "filter": "true); SELECT (1"}]}""",
                "multiple commands"),
        ];
        foreach (var (data, _) in signals)
        {
            await SignalAsync("execute-snapshot", data);
        }

        await SignalAsync("execute-snapshot", """{"data-collections": ["public.keyless"], "surrogate-key": "n"}""");

        Assert.Equal("r7 r8 r9", Brief(await ReadTableAsync(_ => Log.Contains("Finished"))));
        Assert.All(signals, signal => Assert.Contains(signal.Warning, Log));
    }

    private static bool IsOfTable(ConnectRecord record) => record.Topic != "p.public.signals";

    private async Task StartAsync(int rows)
    {
        Set("signal.data.collection=public.signals", "table.include.list=public.(t|keyless)", "incremental.snapshot.chunk.size=2",
            "snapshot.mode=no_data");
        await SqlAsync("CREATE TABLE signals (id text PRIMARY KEY, type text, data text)");
        await SqlAsync($"INSERT INTO t SELECT generate_series(1, {rows})");
        await SnapshotAsync();
    }

    private Task SignalAsync(string type, string data) => SqlAsync($"INSERT INTO signals VALUES (gen_random_uuid(), '{type}', '{data}')");

    private async Task<List<ConnectRecord>> ReadTableAsync(Predicate<List<ConnectRecord>> isDone)
    {
        var records = new List<ConnectRecord>();
        while (!isDone(records))
        {
            records.AddRange((await Source.ReadBatchAsync())!.Records.Where(IsOfTable));
        }

        return records;
    }
}
