using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.MySql;

namespace ActorBroker.Connectors.Tests.MySql;

public abstract class BinlogStreamTests(BinlogServers servers, bool isMariaDb) : BinlogTestBase(servers, isMariaDb)
{
    public static TheoryData<SourceCheck> Checks => [.. Enum.GetValues<SourceCheck>()];

    [Fact]
    public async Task DDL_while_stopped_applies_at_its_position_and_only_once()
    {
        await StartAsync();
        await RestartAsync();
        await SqlAsync("""
            INSERT INTO t VALUES (1, 'a'); ALTER TABLE t ADD w INT DEFAULT 7 FIRST; FLUSH BINARY LOGS; INSERT INTO t (id) VALUES (2);
            SET sql_mode = 'ANSI_QUOTES'; CREATE TABLE "u" ("x" INT) /*!50100 ENGINE = InnoDB */; RENAME TABLE t TO tmp, u TO t, tmp TO u;
            /*!40000 ALTER TABLE t ADD y INT */; INSERT INTO t VALUES (3, 4); DROP TABLE u
            """);
        for (var crash = 0; crash < 2; crash++)
        {
            await Source.StopAsync();
            await ExpectAsync("c 1|a", "c 7|2|null", "c 3|4");
        }

        await RestartAsync();
        await SqlAsync("INSERT INTO t VALUES (5, 6)");
        await ExpectAsync("c 5|6");
    }

    [Fact]
    public async Task XA_rows_wait_for_the_commit_across_a_restart()
    {
        await StartAsync();
        await SqlAsync($"XA START '{Database}a'; INSERT INTO t VALUES (1, 'kept'); XA END '{Database}a'; XA PREPARE '{Database}a'");
        await SqlAsync("XA START 'b'; INSERT INTO t VALUES (2, 'undone'); XA END 'b'; XA PREPARE 'b'; XA ROLLBACK 'b'");
        await SqlAsync("FLUSH BINARY LOGS; INSERT INTO t VALUES (3, 'plain')");
        await ExpectAsync("c 3|plain");
        await RestartAsync();
        await SqlAsync($"XA COMMIT '{Database}a'");
        await ExpectAsync("c 1|kept");
    }

    [Fact]
    public async Task Rows_after_a_savepoint_that_was_rolled_back_are_left_out()
    {
        await StartAsync();
        await SqlAsync("""
            BEGIN; INSERT INTO t VALUES (1, 'a'); SAVEPOINT s; INSERT INTO t VALUES (2, 'b'); CREATE TEMPORARY TABLE x (n INT);
            ROLLBACK TO s; INSERT INTO t VALUES (3, 'c'); COMMIT
            """);
        await ExpectAsync("c 1|a", "c 3|c");
    }

    [Fact]
    public async Task A_restart_within_a_transaction_repeats_no_boundary_and_keeps_counting()
    {
        Set("provide.transaction.metadata=true", "max.batch.size=2");
        await StartAsync();
        await SqlAsync("INSERT INTO t VALUES (1, 'a'), (2, 'b')");
        Assert.Equal("BEGIN", Envelope((await TakeAsync(2))[0])["status"]);
        await RestartAsync();
        Assert.Equal(2L, Envelope((await TakeAsync(2))[1])["event_count"]);
        await RestartAsync();
        await SqlAsync("DELETE FROM t LIMIT 1");
        Assert.Equal("BEGIN", Envelope((await TakeAsync(1))[0])["status"]);
    }

    [Theory]
    [InlineData("SET binlog_format = STATEMENT; UPDATE t SET v = 'b'", "binlog_format=ROW")]
    [InlineData("SET binlog_row_image = MINIMAL; UPDATE t SET v = 'b'", "binlog_row_image=FULL")]
    [InlineData("SET sql_log_bin = 0; ALTER TABLE t ADD w INT; SET sql_log_bin = 1; UPDATE t SET v = 'b'; DROP TABLE t", "3 columns")]
    public async Task A_change_that_cannot_be_read_fails_with_its_cause(string sql, string cause)
    {
        await StartAsync();
        await SqlAsync($"INSERT INTO t VALUES (1, 'a'); {sql}");
        await ExpectAsync("c 1|a");
        await ExpectFailureAsync(cause);
    }

    [Fact]
    public async Task A_purged_position_fails_until_a_snapshot_is_allowed()
    {
        await StartAsync();
        await RestartAsync();
        await SqlAsync("INSERT INTO t VALUES (1, 'a'); FLUSH BINARY LOGS; FLUSH BINARY LOGS");
        var newest = await SqlAsync(IsMariaDb ? "SHOW MASTER STATUS" : "SHOW BINARY LOG STATUS");
        await Eventually.Holds(async () => Equals(newest, await SqlAsync($"PURGE BINARY LOGS TO '{newest}'; SHOW BINARY LOGS")));

        await ExpectFailureAsync("no longer available");
        await Source.StopAsync();
        Set("snapshot.mode=when_needed");
        await ExpectAsync("r 1|a");
    }

    [Fact]
    public async Task A_lost_history_fails_until_it_is_recovered()
    {
        await StartAsync();
        await RestartAsync();
        Source.Journal("history").Entries.Clear();
        await SqlAsync("INSERT INTO t VALUES (1, 'a')");
        await ExpectFailureAsync("snapshot.mode=recovery");
        await Source.StopAsync();
        Set("snapshot.mode=recovery");
        await ExpectAsync("c 1|a");
    }

    [Fact]
    public async Task An_interrupted_snapshot_continues_and_still_sees_deletes()
    {
        Set("max.batch.size=2");
        await SqlAsync("INSERT INTO t (id) VALUES (1), (2), (3), (4), (5)");
        await ExpectAsync("r 1|null", "r 2|null");
        await RestartAsync();
        await SqlAsync("DELETE FROM t WHERE id = 1");
        await ExpectAsync("r 3|null", "r 4|null", "r 5|null", "d 1|null");
    }

    [Fact]
    public async Task An_incremental_snapshot_reads_all_chunks_of_a_composite_key()
    {
        Set("snapshot.mode=no_data", $"signal.data.collection={Database}.s", "incremental.snapshot.chunk.size=2");
        await SqlAsync("""
            CREATE TABLE s (id CHAR(9) PRIMARY KEY, type TEXT, data TEXT); CREATE TABLE a (e ENUM('z', 'y'), k CHAR(3), PRIMARY KEY (e, k));
            INSERT INTO a VALUES ('y', 'a'), ('z', 'B'), ('z', 'a'''), ('z', 'c')
            """);
        await StartAsync();
        await SqlAsync($$"""INSERT INTO s VALUES ('1', 'execute-snapshot', '{"data-collections": ["{{Database}}.a"]}')""");
        await TakeAsync(1);
        await ExpectAsync("r z|a'", "r z|B", "r z|c", "r y|a");
    }

    [Fact]
    public async Task The_stream_continues_after_the_server_is_killed()
    {
        await StartAsync();
        await SqlAsync("INSERT INTO t VALUES (1, 'a'); FLUSH LOGS");
        await ExpectAsync("c 1|a");
        await Server.RestartAsync();
        await SqlAsync("INSERT INTO t VALUES (2, 'b')");
        await ExpectAsync("c 2|b");
    }

    [Fact]
    public async Task A_transaction_of_a_million_rows_arrives_in_small_batches()
    {
        Context = new() { BufferLimitBytes = 1 << 20 };
        await StartAsync();
        await SqlAsync("""
            CREATE TABLE a (n INT) ENGINE = MyISAM; INSERT INTO a
            WITH RECURSIVE d (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM d WHERE n < 999) SELECT x.n * 1000 + y.n FROM d x, d y
            """);
        var (count, sum) = (0, 0L);
        while (count < 1_000_000)
        {
            var records = (await Source.ReadBatchAsync())!.Records;
            Assert.InRange(records.Count, 0, 2048);
            (count, sum) = (count + records.Count, sum + records.Sum(static record => (long)(int)Row(record)["n"]!));
            await Source.CommitAsync();
        }

        Assert.Equal(999_999L * 500_000, sum);
    }

    [Theory]
    [MemberData(nameof(Checks))]
    public async Task Conforms(SourceCheck check)
    {
        Set("max.batch.size=3", "time.precision.mode=connect");
        await SqlAsync("CREATE TABLE a (id SERIAL PRIMARY KEY, item INT, at TIME)");
        var applies = await new SourceConformance<MySqlCdcConnector>
        {
            Settings = Settings,
            Append = ids => SqlAsync($"INSERT INTO a (item) VALUES ({string.Join("), (", ids)})"),
            AppendUnreadable = () => SqlAsync("INSERT INTO a (at) VALUES ('-01:00:00')"),
            IdOf = static record => (int?)Row(record)["item"],
            Interrupt = async () =>
            {
                await Server.KillAsync();
                return Server.RestartAsync;
            },
        }.RunAsync(check);
        Assert.True(applies);
    }

    public sealed class StreamOnMySql(BinlogServers servers) : BinlogStreamTests(servers, false);

    public sealed class StreamOnMariaDb(BinlogServers servers) : BinlogStreamTests(servers, true);
}
