using ActorBroker.Sql.Engine.Planning;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Tests;

public sealed class SqlPlannerTests
{
    private const string AsStream = "CREATE OR REPLACE STREAM r AS SELECT ";
    private const string AsTable = "CREATE OR REPLACE TABLE r AS SELECT ";
    private const string OnTopic = "CREATE STREAM s (id STRING KEY, d STRING) WITH (KAFKA_TOPIC='a', VALUE_FORMAT='JSON'";

    private readonly PlannedCatalog catalog = new();

    [Theory]
    [InlineData(OnTopic + ", PARTITONS=1)", "Did you mean PARTITIONS")]
    [InlineData(OnTopic + ", PARTITIONS=1)", "already exists with PARTITIONS=5")]
    [InlineData(OnTopic + ", FORMAT='JSON')", "sets both formats")]
    [InlineData(OnTopic + ", TIMESTAMP='d')", "TIMESTAMP_FORMAT")]
    [InlineData(OnTopic + ", TIMESTAMP='d', TIMESTAMP_FORMAT='bbb')", "Java date pattern")]
    [InlineData(OnTopic + ", WINDOW_TYPE='HOPPING')", "WINDOW_SIZE")]
    [InlineData(OnTopic + "); DROP STREAM a DELETE TOPIC", "S also uses topic")]
    [InlineData("CREATE STREAM s (n INT) WITH (KAFKA_TOPIC='A', FORMAT='JSON')", "Did you mean")]
    [InlineData("CREATE STREAM s WITH (KAFKA_TOPIC='a', FORMAT='AVRO')", "no schema for 'a-value'")]
    [InlineData("ALTER STREAM a ADD COLUMN n INT", "already a column")]
    [InlineData("DROP TABLE a", "is a STREAM")]
    [InlineData("INSERT INTO a SELECT * FROM a EMIT CHANGES", "its own output")]
    [InlineData("INSERT INTO b SELECT id, n FROM a EMIT CHANGES", "but B has (ID STRING KEY, M INTEGER)")]
    [InlineData(AsStream + "id, tga FROM a", "Did you mean TAG")]
    [InlineData(AsStream + "id FROM a", "no value column")]
    [InlineData(AsStream + "id, id AS copy FROM a", "AS_VALUE(ID)")]
    [InlineData(AsStream + "id, ROWTIME FROM a", "reserved")]
    [InlineData(AsStream + "id, NULL AS z FROM a", "CAST")]
    [InlineData(AsStream + "*, n FROM a", "two columns named N")]
    [InlineData(AsStream + "id, x FROM a JOIN t ON a.id = t.id", "ambiguous")]
    [InlineData(AsStream + "* FROM a JOIN t ON n = t.id", "INTEGER with STRING")]
    [InlineData(AsStream + "* FROM a JOIN a c WITHIN 1 HOUR ON a.id = c.id", "twice")]
    [InlineData(AsStream + "a.id, n FROM a FULL JOIN b WITHIN 1 HOUR ON a.id = b.id", "Add ROWKEY")]
    [InlineData(AsTable + "* FROM t RIGHT JOIN u ON tag = u.id", "foreign-key")]
    [InlineData(AsTable + "id, CONUT(n) FROM a GROUP BY id", "Did you mean COUNT")]
    [InlineData(AsTable + "id, SUMM(n) FROM a WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY id", "Did you mean SUM?")]
    [InlineData(AsTable + "id, COUNT(*), SUMM(n) FROM a GROUP BY id", "Did you mean SUM?")]
    [InlineData(AsTable + "id, COUNT(*) FROM a GROUP BY id HAVING SUMM(n) > 1", "Did you mean SUM?")]
    [InlineData(AsTable + "id, SUM(n) FROM a WINDOW HOPPING (SIZE 1 DAY, ADVANCE BY 1 SECOND) GROUP BY id", "10000 windows")]
    [InlineData(AsTable + "id, SUM(n) FROM a WINDOW TUMBLING (SIZE 1 HOUR, RETENTION 2 HOURS) GROUP BY id", "shorter GRACE")]
    [InlineData(AsTable + "id, SUM(n) FROM a GROUP BY id;" + AsTable + "id, MAX(n) FROM a GROUP BY id", "aggregate functions")]
    [InlineData(AsStream + "id, n FROM a;" + AsStream + "id, m AS n FROM b", "the sources")]
    [InlineData(AsStream + "id, n FROM a;" + AsStream + "id, tag, n FROM a", "existing columns")]
    [InlineData(AsStream + "a.id, n FROM a JOIN t ON a.id = t.id;" + AsStream + "a.id, n, x FROM a JOIN t ON a.id = t.id", "join stores")]
    public void A_rejection_gives_its_cause_and_position(string script, string cause)
    {
        var error = Assert.Throws<SqlException>(() => catalog.Execute(script));
        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
        Assert.True(error.Span.IsKnown);
    }

    [Theory]
    [InlineData("n + 1, 2 AS ksql_col_1, 3, STRUCT(f := 1)->f, STRUCT(n := 1)->n FROM a", "KSQL_COL_0 KSQL_COL_1 KSQL_COL_2 F N_1")]
    [InlineData("a.id, a.n, c.* FROM a JOIN u c ON a.id = c.id", "A_ID N C_ID C_Y")]
    [InlineData("* FROM t FULL JOIN u ON t.id = u.id", "ROWKEY T_ID T_TAG T_X U_ID U_Y")]
    [InlineData("* FROM a PARTITION BY n + 1", "KSQL_COL_0 TAG N ID")]
    public void Columns_without_an_alias_get_unique_names(string query, string names) =>
        Assert.Equal(names.Split(' '), catalog.Push($"SELECT {query} EMIT CHANGES").Columns.Select(column => column.Name));

    [Fact]
    public void A_replaced_query_keeps_its_id_and_stores_and_stays_paused()
    {
        var old = catalog.Execute(AsTable + "tag, SUM(n) AS s FROM a GROUP BY tag").Query!;
        catalog.Execute($"PAUSE {old.Id}; ALTER STREAM a ADD COLUMN z INT");
        catalog.Execute(AsTable + "tag, SUM(n) AS s, SUM(n) * 2 AS d FROM a c WHERE z > 0 GROUP BY tag");
        var next = Assert.Single(catalog.Catalog.Queries.Values);
        Assert.Equal((old.Id, true), (next.Id, next.IsPaused));
        Assert.Equal(StoredPlanTests.LayoutOf(old.Plan), StoredPlanTests.LayoutOf(next.Plan));
        Assert.Equal("p:2,4", PlanRun.Of(next.Plan, "a:k:p,1,0 a:k:p,2,1"));
    }

    [Fact]
    public void A_row_stored_before_a_replacement_has_null_in_the_new_columns()
    {
        var plan = catalog.Execute(AsTable + "id, x FROM t;" + AsTable + "id, x, tag FROM t").Query!.Plan;
        var row = SqlTopology.Build(plan, new(SqlLimits.Default)).Table!.ToRow(new(new(["k"]), ["k", 1], 7));
        Assert.Equal<object?>(["k", 1, null, 7L], row![..4]);
    }

    [Fact]
    public void Dropping_a_stream_terminates_its_query_whose_id_is_not_reused()
    {
        var id = catalog.Execute(AsStream + "* FROM a").Query!.Id;
        Assert.Equal([id], catalog.Execute("DROP STREAM r").Terminated);
        Assert.NotEqual(id, catalog.Execute(AsStream + "* FROM a").Query!.Id);
    }

    [Fact]
    public void A_join_on_registry_keys_repartitions_them_because_their_schema_ids_can_differ()
    {
        var command = catalog.Execute($"""
            CREATE STREAM v (id STRING KEY, n INT) {PlannedCatalog.With("v", ", KEY_FORMAT='AVRO'")};
            CREATE TABLE w (id STRING PRIMARY KEY, m INT) {PlannedCatalog.With("w", ", KEY_FORMAT='AVRO'")};
            {AsStream} * FROM v JOIN w ON v.id = w.id;
            """);
        Assert.True(command.Query!.Plan.Joins is [{ Left.Repartitions: true, Right.Repartitions: true, KeyInput: null }]);
    }

    [Fact]
    public void A_short_statement_cannot_expand_to_a_huge_plan()
    {
        catalog.Execute($"CREATE TYPE wide AS STRUCT<{Repeat("INT")}>");
        Assert.Throws<SqlLimitException>(() => catalog.Execute($"CREATE TYPE wider AS STRUCT<{Repeat("wide")}>"));
        Assert.Throws<SqlLimitException>(() => catalog.Execute($"CREATE STREAM s ({Repeat("wide")}) {PlannedCatalog.With("s")}"));
        Assert.Throws<SqlLimitException>(() => catalog.Push($"SELECT STRUCT({Repeat(":= n")})->* FROM a EMIT CHANGES"));

        static string Repeat(string suffix) => string.Join(", ", Enumerable.Range(0, 300).Select(i => $"f{i} {suffix}"));
    }

    [Fact]
    public void Explain_lists_the_steps_in_order() => Assert.Equal(
        """
        SOURCE       STREAM A (topic a, key KAFKA, value DELIMITED), reading TAG, N
        FILTER       N > 0
        REPARTITION  TAG
        AGGREGATE    TAG AS KEY_0, SUM(N) AS AGGREGATE_0
        PROJECT      KEY_0, AGGREGATE_0
        RESULT       TAG STRING KEY, S INTEGER
        SINK         TABLE R (topic R, key KAFKA, value DELIMITED)

        """,
        SqlPlanText.Describe(catalog.Execute(AsTable + "tag, SUM(n) AS s FROM a WHERE n > 0 GROUP BY tag").Query!.Plan),
        ignoreLineEndingDifferences: true);
}
