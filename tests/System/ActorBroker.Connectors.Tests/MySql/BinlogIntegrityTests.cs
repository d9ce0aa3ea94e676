using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Evolution;
using ActorBroker.Connectors.Tests.Debezium;

namespace ActorBroker.Connectors.Tests.MySql;

public abstract class BinlogIntegrityTests(BinlogServers servers, bool isMariaDb) : BinlogTestBase(servers, isMariaDb)
{
    private const string Ranges =
        "ALTER TABLE t PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (5), PARTITION b VALUES LESS THAN (9))";

    private const string Child = "CREATE TABLE c (n INT PRIMARY KEY, p INT, CONSTRAINT up FOREIGN KEY (p) REFERENCES t (id) ";

    [Theory]
    [InlineData(Child + "ON DELETE CASCADE)", "DELETE FROM t", "c", "ON DELETE CASCADE")]
    [InlineData(Child + "ON UPDATE RESTRICT ON DELETE SET NULL)", "DELETE FROM t", "c", "SET NULL")]
    [InlineData(Child + "ON UPDATE CASCADE)", "UPDATE t SET id = 2", "c", "ON UPDATE CASCADE")]
    [InlineData(Child + "ON UPDATE CASCADE)", "UPDATE t SET v = 'b'; DELETE FROM t", "", "")]
    [InlineData(Child + "ON DELETE CASCADE)", "ALTER TABLE c DROP FOREIGN KEY up; DELETE FROM t", "", "")]
    [InlineData(Child + "ON DELETE CASCADE)", "CREATE TABLE g (p INT, FOREIGN KEY (p) REFERENCES c (n) ON DELETE CASCADE); DELETE FROM t",
        "c g", "cascade")]
    [InlineData("CREATE TABLE _t_gho LIKE t", "RENAME TABLE t TO _t_del, _t_gho TO t; DROP TABLE _t_del", "t", "swap")]
    [InlineData("CREATE TABLE u LIKE t", "RENAME TABLE t TO x, u TO t, x TO u", "t u", "swap")]
    [InlineData(Ranges, "ALTER TABLE t DROP PARTITION a", "t", "partition")]
    [InlineData("CREATE TABLE u LIKE t; " + Ranges, "ALTER TABLE t EXCHANGE PARTITION a WITH TABLE u", "t u", "events")]
    [InlineData("DO 0", "TRUNCATE t", "t", "truncated")]
    [InlineData("DO 0", "DROP TABLE t", "t", "dropped")]
    [InlineData("DO 0", "ALTER TABLE t ADD w INT DEFAULT 4", "t", "filled")]
    [InlineData("DO 0", "ALTER TABLE t ADD w BOOL, ADD j JSON, MODIFY id BIGINT; UPDATE t SET w = 1", "", "")]
    [InlineData("ALTER TABLE t ADD d DATE", "SET sql_mode = ''; UPDATE t SET d = '1999-03-00'", "t", "t.d has a zero month or day")]
    [InlineData("ALTER TABLE t ADD d DATETIME(2)", "SET sql_mode = ''; UPDATE t SET d = 0", "", "")]
    public async Task A_change_without_events_stays_in_the_status_after_a_restart(string setup, string change, string tables, string text)
    {
        await SqlAsync($"INSERT INTO t VALUES (1, 'a'); {setup}");
        await TakeAsync(1);
        await RestartAsync();
        await SqlAsync(change);
        await Source.CatchUpAsync();
        await RestartAsync();
        await Source.ReadBatchAsync();

        Assert.Equal(tables, string.Join(' ', Source.Problems.Keys.Select(static name => name.Split('.')[^1]).Order()));
        Assert.All(Source.Problems.Values, problem => Assert.Contains(text, problem));
    }

    [Fact]
    public async Task A_verification_clears_only_the_changes_before_it()
    {
        await SqlAsync("CREATE TABLE u LIKE t; CREATE TABLE scratch LIKE t");
        Set(@"unlogged.changes.ignore.list=.*\.scratch");
        await StartAsync();
        await SqlAsync("TRUNCATE t; TRUNCATE u; TRUNCATE scratch");
        await Source.ServeAsync(async source =>
        {
            var mark = await source.CatchUpAsync(default);
            await SqlAsync("TRUNCATE u");
            await source.CatchUpAsync(default);
            source.OnVerified($"{Database}.t", mark);
            source.OnVerified($"{Database}.u", mark);
            await source.CatchUpAsync(default);
        });
        await RestartAsync();
        await Source.ReadBatchAsync();

        Assert.Equal([$"{Database}.u"], Source.Problems.Keys);
    }

    [Theory]
    [InlineData("a INT, b INT, UNIQUE (a)", "DO 0", "1")]
    [InlineData("a INT UNIQUE, b INT NOT NULL UNIQUE", "DO 0", "2")]
    [InlineData("a INT NOT NULL, b INT, UNIQUE k (a)", "DROP INDEX k ON u", "null")]
    [InlineData("a INT NOT NULL UNIQUE, b INT", "ALTER TABLE u MODIFY a INT NULL", "1")]
    [InlineData("a INT NOT NULL UNIQUE, b INT NOT NULL UNIQUE", "ALTER TABLE u RENAME KEY a TO k; ALTER TABLE u DROP KEY k", "2")]
    public async Task A_unique_key_replaces_a_primary_key_and_one_without_nulls_comes_first(string columns, string change, string key)
    {
        await SqlAsync($"CREATE TABLE u ({columns})");
        await StartAsync();
        await SqlAsync(change);
        await Source.CatchUpAsync();
        await RestartAsync();
        await SqlAsync("INSERT INTO u VALUES (1, 2); DROP TABLE u");

        Assert.Equal(key, Show((await TakeAsync(1))[0].Key.Value));
    }

    [Theory]
    [InlineData("ALTER TABLE u MODIFY b INT FIRST", "c 2|1")]
    [InlineData("ALTER TABLE u ADD c INT", "c 1|2|null")]
    public async Task The_server_corrects_a_definition_and_the_history_keeps_it(string unlogged, string expected)
    {
        await SqlAsync("CREATE TABLE u (a INT, b INT)");
        await StartAsync();
        await SqlAsync($"SET sql_log_bin = 0; {unlogged}; SET sql_log_bin = 1");
        await SqlAsync("INSERT INTO u (a, b) VALUES (1, 2); INSERT INTO t (id) VALUES (1)");
        Assert.Equal(expected == "c 2|1" ? "b" : "a", Row((await TakeAsync(2))[0]).Schema.Fields[0].Name);
        Assert.Contains("differed", Source.Problems[$"{Database}.u"]);
        await RestartAsync();
        await SqlAsync("INSERT INTO u (a, b) VALUES (1, 2); DROP TABLE u");

        var row = Row((await TakeAsync(1))[0]);
        Assert.Equal((expected, 1), ($"c {Show(row)}", (int)row["a"]!));
    }

    [Fact]
    public async Task A_later_definition_is_not_applied_to_earlier_rows()
    {
        await SqlAsync("CREATE TABLE u (a INT, b INT)");
        await StartAsync();
        await SqlAsync("INSERT INTO u VALUES (1, 2); FLUSH BINARY LOGS; ALTER TABLE u MODIFY b INT FIRST; INSERT INTO u VALUES (2, 1)");

        Assert.All(await TakeAsync(2), static record => Assert.Equal(1, Row(record)["a"]));
        Assert.Empty(Source.Problems);
    }

    [Fact]
    public async Task A_history_and_an_offset_without_the_newer_members_are_completed()
    {
        await SqlAsync(Child + "ON DELETE CASCADE)");
        await StartAsync();
        await RestartAsync();
        await EditHistoryAsync(static entry => entry.Replace("uniqueKeys", "x").Replace("foreignKeys", "y"));
        EditOffset(("binlog_server", null), ("binlog_created", null));
        await SqlAsync("INSERT INTO t VALUES (1, 'a'); DELETE FROM t");

        Assert.Equal(2, (await Source.CatchUpAsync()).Count);
        Assert.Equal([$"{Database}.c"], Source.Problems.Keys);
        Assert.Contains("binlog_server", Source.GetOffset(Partition)!);
    }

    [Theory]
    [InlineData("MINIMAL", "ALL")]
    [InlineData("MINIMAL", "SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT")]
    [InlineData("FULL", "SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT")]
    public async Task Labels_of_four_bytes_arrive(string metadata, string privileges)
    {
        await SqlAsync("CREATE TABLE u (e ENUM('🌧', '🌞', 'or?'), s SET('🍎', '🍐')) COLLATE utf8mb4_bin");
        await UseAccountAsync(privileges);
        await StartAsync();
        await SqlAsync($"SET GLOBAL binlog_row_metadata = {metadata}; INSERT INTO u VALUES (1, 1), (2, 2), (3, 3); "
            + "SET GLOBAL binlog_row_metadata = DEFAULT");

        await ExpectAsync("c 🌧|🍎", "c 🌞|🍐", "c or?|🍎,🍐");
        Assert.Empty(Source.Problems);
    }

    [Theory]
    [InlineData("CREATE TABLE __t_new (id INT, v TEXT)", "__t_new")]
    [InlineData("CREATE TABLE _t_gho LIKE t; ALTER TABLE _t_gho CHANGE v w TEXT", "_t_gho")]
    [InlineData("CREATE TABLE anything LIKE t", "anything")]
    public async Task A_hidden_column_stays_hidden_in_a_copy(string create, string copy)
    {
        Set($"column.exclude.list={Database}.t.v");
        await StartAsync();
        await SqlAsync($"{create}; INSERT INTO {copy} VALUES (1, 'secret')");
        await ExpectAsync("c 1");
        await RestartAsync();
        Set("column.exclude.list=", $"column.mask.with.2.chars={Database}.t.v");
        await SqlAsync($"INSERT INTO {copy} VALUES (2, 'secret')");

        await ExpectAsync("c 2|**");
    }

    [Fact]
    public async Task A_crash_before_the_first_commit_loses_no_delete()
    {
        await SqlAsync("INSERT INTO t (id) VALUES (1), (2)");
        await TakeAsync(2);
        await Source.StopAsync();
        await SqlAsync("DELETE FROM t WHERE id = 2");

        await ExpectAsync("r 1|null", "d 2|null");
    }

    [Fact]
    public async Task A_snapshot_follows_a_descending_index_across_a_restart()
    {
        Set("max.batch.size=1");
        await SqlAsync("""
            CREATE TABLE a (x INT, y INT, j JSON, PRIMARY KEY (x, y DESC));
            INSERT INTO a VALUES (1, 1, NULL), (1, 2, JSON_QUOTE(REPEAT('w', 900000))), (2, 1, NULL)
            """);
        var first = await TakeAsync(1);
        await RestartAsync();

        Assert.Equal(["1|2", "1|1", "2|1"], first.Concat(await TakeAsync(2)).Select(static record => Show(record.Key.Value)));
    }

    [Fact]
    public async Task A_snapshot_that_cannot_lock_lets_writes_pass_and_says_so()
    {
        await UseAccountAsync("SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT");
        await SqlAsync("CREATE TABLE u (n INT)");
        var blocker = SqlAsync("LOCK TABLES u WRITE; DO SLEEP(100)");
        var id = await WaitForSleeperAsync();
        await Source.WaitForProblemAsync("the snapshot");
        await SqlAsync($"SET lock_wait_timeout = 1; INSERT INTO t VALUES (1, 'a'); KILL QUERY {id}");
        await Task.WhenAny(blocker);

        await ExpectAsync("r 1|a");
        Assert.Empty(Source.Problems);
    }

    [Theory]
    [InlineData("belongs to the server")]
    [InlineData("lagging replica")]
    [InlineData("restored from a backup")]
    public async Task A_position_of_another_history_fails_until_a_snapshot_is_allowed(string cause)
    {
        await StartAsync();
        await RestartAsync();
        var offset = Source.GetOffset(Partition)!;
        var unknown = IsMariaDb ? "77-5-3" : $"{Guid.NewGuid()}:1-3";
        EditOffset(cause switch
        {
            "belongs to the server" => [("binlog_server", "5"), ("gtids", null)],
            "lagging replica" => [("binlog_server", "5"), ("gtids", $"{offset["gtids"]},{unknown}")],
            _ => [("binlog_created", $"{offset["file"]}@1")],
        });
        await SqlAsync("INSERT INTO t VALUES (1, 'a')");
        await ExpectFailureAsync(cause);
        await Source.StopAsync();
        Set("snapshot.mode=when_needed");

        await ExpectAsync("r 1|a");
        Assert.Contains("deletes", Source.Problems["all tables"]);
    }

    [Fact]
    public async Task A_long_query_delays_neither_the_snapshot_nor_the_writes_to_its_table()
    {
        await SqlAsync("INSERT INTO t (id) VALUES (1)");
        var query = SqlAsync("SELECT SLEEP(100) FROM t");
        var id = await WaitForSleeperAsync();
        await ExpectAsync("r 1|null");
        await SqlAsync($"SET lock_wait_timeout = 1; INSERT INTO t (id) VALUES (2); KILL QUERY {id}");
        await Task.WhenAny(query);

        await ExpectAsync("c 2|null");
    }

    [Fact]
    public async Task The_boolean_converter_applies_to_the_selected_columns()
    {
        Set("converters=b", "b.type=io.debezium.connector.binlog.converters.TinyIntOneToBooleanConverter", @"b.selector=.*\.[xz]");
        await SqlAsync("CREATE TABLE a (x BOOL, y BOOL, z TINYINT); INSERT INTO a VALUES (1, 1, 1)");
        await ExpectAsync("r True|1|1");
        await SqlAsync("INSERT INTO a VALUES (0, 0, 0)");
        await ExpectAsync("c False|0|0");
    }

    [Fact]
    public async Task A_scan_has_each_row_once_and_masked()
    {
        Set($"column.mask.with.1.chars={Database}.t.v");
        await SqlAsync("INSERT INTO t WITH RECURSIVE d (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM d WHERE n < 149) "
            + "SELECT x.n * 150 + y.n, 'secret' FROM d x, d y");

        var rows = await VerifiedSource.ScanAsync(CreateConnector(), $"{Database}.t");
        Assert.Equal(Enumerable.Range(0, 150 * 150).Select(static id => $"{id}|*"), rows.Select(static record => Show(Row(record))));
    }

    [Fact]
    public async Task Keys_of_all_types_are_captured_again_as_reads_and_deletes()
    {
        Set("max.queue.size.in.bytes=10");
        await SqlAsync("""
            CREATE TABLE a (n INT, s VARCHAR(9) CHARSET latin1, b BINARY(3), d DECIMAL(5, 2), day DATE, at TIMESTAMP(3), span TIME(1),
                e ENUM('7', '1'), bits BIT(12), rest DECIMAL(4, 1) NOT NULL, PRIMARY KEY (n, s, b, d, day, at, span, e, bits));
            INSERT INTO a SELECT n, 'é', 0xFF, 1.5, '2020-02-03', '2020-02-03 04:05:06.5', '-30:00:00.5', '1', 258, 1
            FROM (SELECT 1 n UNION SELECT 2 UNION SELECT 3) x
            """);
        var rows = await TakeAsync(3);
        await SqlAsync("SET sql_log_bin = 0; DELETE FROM a WHERE n = 1");

        var again = await Source.RecaptureAsync($"{Database}.a", [.. rows.Select(VerifiedSource.KeyOf)]);
        Assert.Equal(["d", "r", "r"], again.Select(static record => Envelope(record)["op"]));
        Assert.Equal(rows.Select(static record => record.Key), again.Select(static record => record.Key));
    }

    [Fact]
    public async Task A_concurrent_change_replaces_a_key_that_is_captured_again()
    {
        await StartAsync();
        var request = ((IVerifiableSource)Source.Connector!).RecaptureAsync($"{Database}.t", [["1"], ["2"]], default);
        await SqlAsync("INSERT INTO t VALUES (1, 'a')");

        var records = await Source.ServeAsync(_ => request);
        Assert.Equal(["c 1|a", "d 2|null"], records.Select(static record => $"{Envelope(record)["op"]} {Show(Row(record))}"));
    }

    [Fact]
    public async Task A_nullable_key_of_an_older_history_stays_for_the_rows_that_have_it()
    {
        await SqlAsync("CREATE TABLE u (a INT UNIQUE)");
        await StartAsync();
        await RestartAsync();
        await EditHistoryAsync(static entry => entry.Replace("uniqueKeys", "x").Replace("keyIsSubstitute", "y"));
        await SqlAsync("INSERT INTO u VALUES (1); ALTER TABLE u ADD b INT; INSERT INTO u (a) VALUES (2), (NULL)");

        Assert.Equal(["1", "2", "null"], (await TakeAsync(3)).Select(static record => Show(record.Key.Value)));
        Assert.StartsWith("A row has NULL", Source.Problems[$"{Database}.u"]);
    }

    private async Task EditHistoryAsync(Func<string, string> edit)
    {
        var journal = Source.Journal("history");
        var edited = journal.Entries.Select(entry => Encoding.UTF8.GetBytes(edit(Encoding.UTF8.GetString(entry)))).ToList();
        journal.Entries.Clear();
        await journal.AppendAsync(edited, default);
    }

    private void EditOffset(params (string Name, object? Value)[] members) => Source.SetOffset(new(
        Partition,
        members.ToDictionary().UnionBy(Source.GetOffset(Partition)!, static one => one.Key).ToDictionary()));

    private async Task<object?> WaitForSleeperAsync()
    {
        const string Query = "SELECT id FROM information_schema.processlist WHERE state = 'User sleep'";
        await Eventually.Holds(async () => await SqlAsync(Query) is not null);
        return await SqlAsync(Query);
    }

    private async Task UseAccountAsync(string privileges)
    {
        await SqlAsync($"CREATE USER {Database}@'127.0.0.1'; GRANT {privileges} ON *.* TO {Database}@'127.0.0.1'");
        Set($"database.user={Database}");
    }

    public sealed class IntegrityOnMySql(BinlogServers servers) : BinlogIntegrityTests(servers, false)
    {
        [Fact]
        public async Task A_generated_key_stays_first()
        {
            await StartAsync();
            await SqlAsync("SET sql_generate_invisible_primary_key = ON; CREATE TABLE u (a INT); ALTER TABLE u ADD b TEXT FIRST; "
                + "INSERT INTO u VALUES ('b', 9); DROP TABLE u");

            await ExpectAsync("c 1|b|9");
        }

        [Fact]
        public async Task Fractions_of_seconds_in_JSON_have_no_trailing_zeros()
        {
            await StartAsync();
            await SqlAsync("CREATE TABLE u (j JSON)");
            await SqlAsync("INSERT INTO u VALUES (JSON_ARRAY(TIMESTAMP '2001-02-03 04:05:06.5', TIME '01:00:00.0012'))");

            await ExpectAsync("""c ["2001-02-03 04:05:06.5","01:00:00.0012"]""");
        }

        [Fact]
        public async Task Streamed_JSON_compares_equal_to_scanned_JSON()
        {
            await StartAsync();
            await SqlAsync("CREATE TABLE u (n INT PRIMARY KEY, j JSON)");
            await SqlAsync("INSERT INTO u VALUES (1, JSON_ARRAY(1e-7, 123456789.1e0, 1e30, NOW(), TIME '01:00:00.5'))");
            ConnectRecord[] both = [.. await TakeAsync(1), .. await VerifiedSource.ScanAsync(CreateConnector(), $"{Database}.u")];

            Assert.Equal(CanonicalText.OfJson((string)Row(both[0])["j"]!), CanonicalText.OfJson((string)Row(both[1])["j"]!));
        }

        [Fact]
        public async Task An_offset_gains_GTIDs_and_is_then_valid_in_other_files()
        {
            await SetModesAsync("ON_PERMISSIVE", "OFF_PERMISSIVE", "OFF");
            try
            {
                await StartAsync();
                await SqlAsync("ALTER TABLE t ADD w INT; INSERT INTO t (id) VALUES (1)");
                await ExpectAsync("c 1|null|null");
                Assert.Single(await Source.RecaptureAsync($"{Database}.t", ["1"]));
            }
            finally
            {
                await SetModesAsync("OFF_PERMISSIVE", "ON_PERMISSIVE", "ON");
            }

            await SqlAsync("INSERT INTO t (id) VALUES (2)");
            Assert.Single(await Source.CatchUpAsync());
            await RestartAsync();
            EditOffset(("binlog_server", "other"), ("file", "binlog.000001"), ("pos", 4L));
            await SqlAsync("INSERT INTO t (id) VALUES (3); DROP TABLE t");
            await ExpectAsync("c 3|null|null");

            Task SetModesAsync(params string[] modes) =>
                SqlAsync(string.Join(';', modes.Select(static mode => $"SET GLOBAL gtid_mode = {mode}")));
        }
    }

    public sealed class IntegrityOnMariaDb(BinlogServers servers) : BinlogIntegrityTests(servers, true)
    {
        [Fact]
        public async Task A_conditional_primary_key_does_not_replace_one()
        {
            await StartAsync();
            await SqlAsync("ALTER TABLE t ADD PRIMARY KEY IF NOT EXISTS (v); INSERT INTO t VALUES (1, NULL); DROP TABLE t");

            Assert.Equal("1", Show((await TakeAsync(1))[0].Key.Value));
        }

        [Fact]
        public async Task JSON_follows_a_conversion_of_its_table()
        {
            await StartAsync();
            await SqlAsync("CREATE TABLE u (j JSON); ALTER TABLE u CONVERT TO CHARSET latin1");
            await SqlAsync("INSERT INTO u VALUES ('\"ä\"'); DROP TABLE u");

            await ExpectAsync("c \"ä\"");
        }
    }
}
