using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Tests;

public sealed class ContinuousQueryTests
{
    private readonly PlannedCatalog catalog = new();

    [Theory]
    [InlineData("STREAM", "a.id, n, y FROM a JOIN u ON a.id = u.id", "u:\"k\":1 u:\"j\":2 a:k:,3 a:j:,4", "k:3,1 j:4,2")]
    [InlineData("TABLE", "t.id, x, y FROM t JOIN u ON t.id = u.id", "u:\"k\":1 u:\"j\":2 t:k:,3 t:j:,4 t:k:", "k:3,1 j:4,2 k:")]
    [InlineData("TABLE", "t.id, x, y FROM t LEFT JOIN u ON tag = u.id", "t:k:p,3 u:\"p\":1 u:\"p\":", "k:3, k:3,1 k:3,")]
    [InlineData("STREAM", "a.id, n, x FROM a LEFT JOIN t ON a.tag = t.id PARTITION BY a.id", "t:p:,1 a:k:p,2 a:j:,3", "k:2,1 j:3,")]
    [InlineData("STREAM", "b.id, n, m FROM b JOIN a WITHIN 1 HOUR ON tag = b.id", "a:k:p,1 b:p:2", "p:1,2")]
    [InlineData("STREAM", "ROWKEY, n, m FROM a JOIN b WITHIN 1 HOUR ON n + 1 = m - 1", "a:k:,1 b:j:3", "2:1,3")]
    [InlineData(
        "STREAM", "a.id, m, n FROM a RIGHT JOIN b WITHIN (0 SECONDS, 1 SECOND) ON a.id = b.id", "b:k:1 a:k:,2 b:k:3", "k:1, k:3,2")]
    [InlineData("STREAM", "a.tag, x, y FROM a JOIN t ON a.id = t.id JOIN u ON a.tag = u.id", "t:k:,1 u:\"p\":2 a:k:p,0", "p:1,2")]
    [InlineData("TABLE", "t.tag, SUM(n) FROM a JOIN t ON a.id = t.id GROUP BY t.tag", "t:k:p,0 t:j:p,0 a:k:,1 a:j:,2", "p:1 p:3")]
    [InlineData("TABLE", "tag, SUM(x) FROM t WHERE x > 0 GROUP BY tag", "t:k:p,1 t:j:p,2 t:k:p,5 t:j:p,0", "p:1 p:3 p:7 p:5")]
    [InlineData("TABLE", "id, x FROM t WHERE x > 1", "t:k:,1 t:k:,2 t:k:,1 t:k:,0", "k:2 k:")]
    [InlineData("TABLE", "id, SUM(n) FROM a GROUP BY id HAVING COUNT(*) = 2", "a:k:,1 a:k:,1 a:k:,1 a:k:,1", "k:2 k:")]
    [InlineData("STREAM", "UCASE(id), n FROM a PARTITION BY UCASE(id)", "a:k:,1 a:k:", "K:1 K:")]
    [InlineData("STREAM", "id, EXPLODE(ARRAY[n, 7]), EXPLODE(ARRAY[tag]) FROM a", "a:k:p,1 a:k:", "k:1,p k:7,")]
    [InlineData("STREAM", "id, TRANSFORM(ARRAY[10], n => n + a.n)[1] FROM a", "a:k:,1", "k:11")]
    public void A_persistent_query_is_correct_across_partitions_and_restarts(string kind, string query, string input, string output) =>
        Assert.Equal(output, PlanRun.Of(catalog.Execute($"CREATE {kind} r AS SELECT {query}").Query!.Plan, input));

    [Theory]
    [InlineData("x, id FROM t", "t:k:,1 t:k:", "1,k -,k")]
    [InlineData("COUNT(*) FROM a", "a:k:,1 a:j:,1", "1 2")]
    [InlineData("id, WINDOWEND, COUNT(*) FROM a WINDOW SESSION (1 HOUR) GROUP BY id", "a:k:,1 a:k:,1", "k,0,1 -k,0, k,1000,2")]
    public void A_push_query_delivers_rows_and_tombstones(string query, string input, string output) =>
        Assert.Equal(output, PlanRun.Of(catalog.Push($"SELECT {query} EMIT CHANGES"), input));

    [Fact]
    public void Windowed_streams_join_on_their_key_and_window()
    {
        const string Window = ", WINDOW_TYPE='tumbling', WINDOW_SIZE='1 SECOND'";
        const string Key = "k\0\0\0\0\0\0\0";
        var command = catalog.Execute($"""
            CREATE STREAM v (id STRING KEY, n INT) {PlannedCatalog.With("v", Window)};
            CREATE STREAM w (id STRING KEY, m INT) {PlannedCatalog.With("w", Window)};
            CREATE STREAM r AS SELECT v.id, v.WINDOWEND, n, m FROM v JOIN w WITHIN 1 HOUR ON v.id = w.id;
            """);
        Assert.Equal("k:1001,1,3", PlanRun.Of(command.Query!.Plan, $"v:{Key}\u0001:1 w:{Key}\u0002:2 w:{Key}\u0001:3"));
    }

    [Fact]
    public void A_second_full_join_uses_the_synthetic_key_of_the_first()
    {
        const string Query = "CREATE TABLE r AS SELECT ROWKEY, x, y, z FROM t FULL JOIN u ON t.id = u.id FULL JOIN v ON v.id = ";
        catalog.Execute($"CREATE TABLE v (id STRING PRIMARY KEY, z INT) {PlannedCatalog.With("v")}");
        Assert.Contains("Join on ROWKEY", Assert.Throws<SqlException>(() => catalog.Execute(Query + "t.id")).Message);
        Assert.Equal("k:,,3 k:,2,3 k:1,2,3", PlanRun.Of(catalog.Execute(Query + "ROWKEY").Query!.Plan, "v:k:3 u:\"k\":2 t:k:,1"));
    }

    [Fact]
    public void A_column_that_is_not_read_is_not_decoded() =>
        Assert.Equal("p", PlanRun.Of(catalog.Push("SELECT tag FROM a EMIT CHANGES"), "a:k:p,not-a-number"));

    [Fact]
    public void A_plan_outlives_the_custom_types_that_it_uses()
    {
        catalog.Execute("CREATE TYPE cash AS DECIMAL(4, 2); CREATE STREAM r AS SELECT id, CAST(n AS cash) FROM a; DROP TYPE cash");
        Assert.Equal("k:1.00", PlanRun.Of(catalog.Catalog.CreatorOf("R")!.Plan, "a:k:,1"));
    }

    [Theory]
    [InlineData("tag + 'x', tag + 'y' FROM a")]
    [InlineData("n FROM a PARTITION BY tag + 'x', tag + 'y'")]
    [InlineData("MIN(tag) = MAX(tag) FROM a GROUP BY id")]
    [InlineData("EXPLODE(ARRAY[tag]) = EXPLODE(ARRAY[tag + 'x']) FROM a")]
    public void A_row_over_the_memory_limit_fails_the_query(string query)
    {
        var limits = new SqlLimits { QueryMemory = SqlLimits.Default.QueryMemory with { Value = 3000 } };
        var plan = catalog.Push($"SELECT {query} EMIT CHANGES");
        var error = Assert.Throws<StreamProcessingException>(() => PlanRun.Of(plan, $"a:k:{new string('x', 1000)},1", limits));
        Assert.Contains("sql.max-query-memory", error.Message, StringComparison.Ordinal);
    }
}
