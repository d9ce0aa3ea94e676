using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.MySql;

/// <summary>Checks the records of ordinary workloads, and of snapshots that meet other changes.</summary>
public abstract class BinlogScenarioTests(BinlogServers servers, bool isMariaDb) : BinlogTestBase(servers, isMariaDb)
{
    [Fact]
    public async Task A_new_key_is_a_delete_a_tombstone_and_an_insert()
    {
        Set("tombstones.on.delete=true", "skipped.operations=none");
        await StartAsync();
        await SqlAsync("INSERT INTO t VALUES (1, 'a'); REPLACE INTO t VALUES (1, 'b'); UPDATE t SET id = 2; TRUNCATE t");
        var records = await TakeAsync(6);
        Assert.Equal(
            ["c 1", "u 1", "d 1", "- 1", "c 2", "t null"],
            records.Select(static record => $"{(record.Value.Value as ConnectStruct)?["op"] ?? "-"} {Show(record.Key.Value)}"));
        Assert.Equal(["__debezium.newkey", "__debezium.oldkey"], [records[2].Headers[0].Name, records[4].Headers[0].Name]);
    }

    [Fact]
    public async Task A_column_of_a_unique_key_can_become_optional_after_a_restart()
    {
        await SqlAsync("CREATE TABLE a (code INT NOT NULL, UNIQUE (code))");
        await StartAsync();
        await RestartAsync();
        await SqlAsync("ALTER TABLE a MODIFY code INT; INSERT INTO a VALUES (NULL)");
        Assert.True(Row((await TakeAsync(1))[0]).Schema.Fields[0].Schema.IsOptional);
    }

    [Fact]
    public async Task An_online_schema_change_renames_a_table_that_was_not_captured_into_place()
    {
        Set($@"table.exclude.list={Database}\._.*");
        await SqlAsync("CREATE TABLE _shadow LIKE t");
        await StartAsync();
        await SqlAsync("""
            ALTER TABLE _shadow ADD twice INT AS (id * 2) VIRTUAL AFTER id, ADD hidden INT DEFAULT 9 INVISIBLE;
            INSERT INTO _shadow (id, v) VALUES (4, 'a'); RENAME TABLE t TO _old, _shadow TO t; UPDATE t SET v = 'b';
            CREATE PROCEDURE p() DROP TABLE t; CREATE VIEW w AS SELECT 1; CREATE TABLE copied AS SELECT v, id + 0.5 AS x FROM t
            """);
        await ExpectAsync("u 4|8|b|9", "c b|4.5");
    }

    [Fact]
    public async Task The_schema_change_topic_has_the_statement_and_the_new_table()
    {
        Set("include.schema.changes=true", "include.query=true");
        Assert.Contains((await Source.ReadBatchAsync())!.Records, static record => $"{Envelope(record)["ddl"]}".StartsWith("CREATE TABLE"));
        await SqlAsync((IsMariaDb ? "" : "SET binlog_rows_query_log_events = ON;") + "alter table t drop v;INSERT INTO t VALUES (6)");
        var records = await TakeAsync(2);
        var change = (ConnectStruct)Assert.Single((IEnumerable<object?>)Envelope(records[0])["tableChanges"]!)!;
        Assert.Equal(
            $"p {Database} alter table t drop v", $"{records[0].Topic} {Show(records[0].Key.Value)} {Envelope(records[0])["ddl"]}");
        Assert.Equal($"ALTER \"{Database}\".\"t\"", $"{change["type"]} {change["id"]}");
        Assert.Single((IEnumerable<object?>)((ConnectStruct)change["table"]!)["columns"]!);
        Assert.Equal("INSERT INTO t VALUES (6)", ((ConnectStruct)Envelope(records[1])["source"]!)["query"]);
    }

    [Fact]
    public async Task Timestamps_in_the_repeated_autumn_hour_stay_apart()
    {
        const string Insert = "INSERT INTO a VALUES (FROM_UNIXTIME(1729989000)), (FROM_UNIXTIME(1729992600))";
        await SqlAsync($"SET time_zone = '+00:00'; CREATE TABLE a (at TIMESTAMP PRIMARY KEY); {Insert}");
        Set("max.batch.size=1");
        await ExpectAsync("r 2024-10-27T00:30:00Z");
        await RestartAsync();
        await SqlAsync($"SET time_zone = '-08:00'; CREATE TABLE b LIKE a; {Insert.Replace("INTO a", "INTO b")}");
        await ExpectAsync("r 2024-10-27T01:30:00Z", "r 2024-10-27T00:30:00Z", "r 2024-10-27T01:30:00Z");
        await ExpectAsync("c 2024-10-27T00:30:00Z", "c 2024-10-27T01:30:00Z");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_offset_of_Debezium_within_a_transaction_skips_events_and_rows(bool hasGtids)
    {
        await StartAsync();
        await RestartAsync();
        await SqlAsync("""
            BEGIN; INSERT INTO t VALUES (1, 'a'); INSERT INTO t VALUES (2, 'b'), (3, 'c'); INSERT INTO t VALUES (4, 'd'); COMMIT;
            FLUSH BINARY LOGS; ALTER TABLE t DROP v; INSERT INTO t VALUES (5)
            """);
        var offset = Source.GetOffset(Partition)!.Where(member => hasGtids || member.Key != "gtids").ToDictionary();
        (offset["event"], offset["row"]) = (4L, 1L);
        Source.SetOffset(new(Partition, offset));
        await ExpectAsync("c 3|c", "c 4|d", "c 5");
        await RestartAsync();
        await SqlAsync((IsMariaDb ? "SET gtid_domain_id = 3;" : "") + "INSERT INTO t VALUES (6)");
        await ExpectAsync("c 6");
        await RestartAsync();
        await SqlAsync("INSERT INTO t VALUES (7)");
        await ExpectAsync("c 7");
    }

    [Fact]
    public async Task An_interrupted_snapshot_keeps_its_place_when_tables_come_and_go()
    {
        Set("max.batch.size=2");
        await SqlAsync("""
            CREATE TABLE gone (n INT); CREATE TABLE u (n INT); INSERT INTO u VALUES (9); INSERT INTO t (id) VALUES (1), (2), (3)
            """);
        await ExpectAsync("r 1|null", "r 2|null");
        await RestartAsync();
        await SqlAsync("DROP TABLE gone; RENAME TABLE u TO earlier; DELETE FROM t WHERE id = 1");
        await ExpectAsync("r 3|null", "r 9", "d 1|null");
    }

    [Fact]
    public async Task A_snapshot_outlasts_the_query_timeout_of_the_server()
    {
        var (variable, limit) = IsMariaDb ? ("max_statement_time", "0.2") : ("max_execution_time", "200");
        Set($"snapshot.select.statement.overrides={Database}.t",
            $"snapshot.select.statement.overrides.{Database}.t=SELECT * FROM {Database}.t WHERE SLEEP(0.3) = 0");
        await SqlAsync($"INSERT INTO t VALUES (1, 'a'); SET GLOBAL {variable} = {limit}");
        try
        {
            await ExpectAsync("r 1|a");
        }
        finally
        {
            await Eventually.Holds(async () => await Record.ExceptionAsync(() => SqlAsync($"SET GLOBAL {variable} = 0")) is null);
        }
    }

    [Theory]
    [InlineData("UPDATE t SET v = 'excluded'", "r 1", "r 2")]
    [InlineData("UPDATE t SET id = 3 WHERE id = 1", "d 1", "c 3", "r 2")]
    [InlineData("TRUNCATE t; INSERT INTO t VALUES (4, 'a')", "c 4", "r 4")]
    public async Task An_incremental_snapshot_leaves_out_only_the_rows_that_have_a_newer_record(string sql, params string[] expected)
    {
        Set("snapshot.mode=no_data", $"signal.data.collection={Database}.s", $"column.exclude.list={Database}.t.v",
            "skip.messages.without.change=true");
        await SqlAsync("CREATE TABLE s (id CHAR(9) PRIMARY KEY, type TEXT, data TEXT); INSERT INTO t VALUES (1, 'a'), (2, 'b')");
        await StartAsync();
        await SqlAsync($$"""INSERT INTO s VALUES ('1', 'execute-snapshot', '{"data-collections": ["{{Database}}.t"]}'); {{sql}}""");
        await TakeAsync(1);
        await ExpectAsync(expected);
    }

    public sealed class ScenariosOnMySql(BinlogServers servers) : BinlogScenarioTests(servers, false)
    {
        [Fact]
        public async Task Functional_indexes_and_generated_keys_fit_the_binlog()
        {
            await StartAsync();
            await SqlAsync("""
                CREATE UNIQUE INDEX lowered ON t ((LOWER(v))); ALTER TABLE t ADD w INT; INSERT INTO t VALUES (1, 'A', 2);
                SET sql_generate_invisible_primary_key = ON; CREATE TABLE a (n INT); INSERT INTO a VALUES (7)
                """);
            await ExpectAsync("c 1|A|2", "c 1|7");
        }
    }

    public sealed class ScenariosOnMariaDb(BinlogServers servers) : BinlogScenarioTests(servers, true);
}
