using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests.Expressions;

public sealed class SqlAggregateTests
{
    private static readonly int?[] Values = [2, 6, null, 6, 2, 4, null];

    [Theory]
    [InlineData("COUNT(*)", "7", true)]
    [InlineData("COUNT(n)", "5", true)]
    [InlineData("COUNT(DISTINCT n)", "3", false)]
    [InlineData("COUNT_DISTINCT(ARRAY[n])", "4", false)]
    [InlineData("SUM(n)", "20", true)]
    [InlineData("SUM(DISTINCT n)", "12", false)]
    [InlineData("SUM(CAST(n AS DECIMAL(2, 1)))", "20.0", true)]
    [InlineData("SUM(4 / (n - 2))", "4", true)]
    [InlineData("AVG(n)", "4.0", true)]
    [InlineData("MIN(n)", "2", false)]
    [InlineData("MAX(CAST(n AS STRING))", "6", false)]
    [InlineData("STDDEV_SAMPLE(n + 1e9)", "2.0", true)]
    [InlineData("CORRELATION(n, 1 - 2 * n)", "-1.0", true)]
    [InlineData("COLLECT_LIST(n)", "[2, 6, null, 6, 2, 4, null]", true)]
    [InlineData("COLLECT_SET(n)", "[2, 6, null, 4]", false)]
    [InlineData("HISTOGRAM(CAST(n AS STRING))", "{2=2, 6=2, 4=1}", true)]
    [InlineData("TOPK(n, 3)", "[6, 6, 4]", false)]
    [InlineData("TOPK(n, -n, 'x', 1)", "[Struct{sort_col=6,col0=-6,col1=x}]", false)]
    [InlineData("TOPKDISTINCT(n, 2)", "[6, 4]", false)]
    [InlineData("EARLIEST_BY_OFFSET(n)", "2", false)]
    [InlineData("EARLIEST_BY_OFFSET(n, 3, FALSE)", "[2, 6, null]", false)]
    [InlineData("LATEST_BY_OFFSET(n, 2)", "[2, 4]", false)]
    [InlineData("LATEST_BY_OFFSET(n, FALSE)", "null", false)]
    public void Adding_merging_subtracting_and_accumulating_agree(string sql, string expected, bool canSubtract)
    {
        var aggregate = Compile(sql);
        var accumulator = aggregate.CreateAccumulator();
        Array.ForEach(Values, value => accumulator.Add([value], null));
        var state = Fold(aggregate, Values);
        var larger = aggregate.Add(state, [9], null);
        List<object?> states = [state, canSubtract ? aggregate.Subtract(larger, [9], null) : state];
        for (var split = 0; split <= Values.Length; split++)
        {
            states.Add(aggregate.Merge(Fold(aggregate, Values[..split]), Fold(aggregate, Values[split..])));
        }

        Assert.Equal(canSubtract, aggregate.CanSubtract);
        Assert.All(
            states.Select(aggregate.Result).Append(accumulator.Result()),
            result => Assert.Equal(expected, SqlValues.ToText(result is double number ? Math.Round(number, 5) : result)));
    }

    [Fact]
    public void Merged_sessions_retain_the_processing_order()
    {
        var aggregate = Compile("EARLIEST_BY_OFFSET(n)");
        var (first, second) = (Fold(aggregate, [1]), Fold(aggregate, [2]));
        Assert.Equal(1, aggregate.Result(aggregate.Merge(second, first)));
    }

    [Theory]
    [InlineData(1024, 0)]
    [InlineData(1500, 0.02)]
    [InlineData(60_000, 0.02)]
    public void A_distinct_count_is_close_and_has_a_bounded_state(int count, double error)
    {
        var aggregate = Compile("COUNT_DISTINCT(n)");
        var values = Enumerable.Range(0, count).Cast<int?>().ToArray();
        var state = aggregate.Merge(Fold(aggregate, values[..(count / 20)]), Fold(aggregate, values[(count / 40)..]));
        Assert.Equal(count, (double)(long)aggregate.Result(state)!, count * error);
        Assert.InRange(((byte[])state!).Length, 1, 16_384);
    }

    // Persistent queries read the states that earlier releases stored.
    [Theory]
    [InlineData("AVG(n)", "[2.0, 8.0]")]
    [InlineData("CORRELATION(n, n / 2)", "[2.0, 4.0, 2.0, 8.0, 2.0, 4.0]")]
    [InlineData("COUNT_DISTINCT(n)", "LPuauMCbNmgpl6pJzVd6mQ==")]
    [InlineData("COUNT(*)", "2")]
    [InlineData("SUM(n)", "8")]
    [InlineData("MAX(n)", "6")]
    [InlineData("SUM(DISTINCT n)", "[2, 6]")]
    [InlineData("STDDEV_SAMPLE(n)", "[2.0, 4.0, 0.0, 8.0, 0.0, 0.0]")]
    [InlineData("COLLECT_LIST(n)", "[2, 6]")]
    [InlineData("COLLECT_SET(n)", "[2, 6]")]
    [InlineData("HISTOGRAM(CAST(n AS STRING))", "{2=1, 6=1}")]
    [InlineData("TOPK(n, 2)", "[6, 2]")]
    [InlineData("TOPK(n, -n, 1)", "[Struct{sort_col=6,col0=-6}]")]
    public void The_stored_state_is_stable(string sql, string state) => Assert.Equal(state, SqlValues.ToText(Fold(Compile(sql), [2, 6])));

    [Theory]
    [InlineData("EARLIEST_BY_OFFSET(n)", 2)]
    [InlineData("LATEST_BY_OFFSET(n)", 6)]
    public void A_value_by_offset_is_stored_with_its_sequence_number(string sql, int value) =>
        Assert.Matches($@"^\[Struct\{{SEQUENCE=\d{{18}},VALUE={value}\}}\]$", SqlValues.ToText(Fold(Compile(sql), [2, 6])));

    [Theory]
    [InlineData("COLLECT_LIST(n)")]
    [InlineData("COLLECT_SET(n)")]
    [InlineData("TOPK(n, 2000000000)")]
    [InlineData("HISTOGRAM(CAST(n AS STRING))")]
    public void A_growing_state_is_limited(string sql)
    {
        var (aggregate, values) = (Compile(sql), Enumerable.Range(0, 100).Cast<int?>().ToList());
        var accumulator = aggregate.CreateAccumulator();
        Assert.Throws<SqlLimitException>(() => Fold(aggregate, values));
        Assert.Throws<SqlLimitException>(() => values.ForEach(value => accumulator.Add([value], null)));
    }

    [Theory]
    [InlineData("TOPK(n, n)", "must be a constant")]
    [InlineData("LATEST_BY_OFFSET(n, 0)", "at least 1")]
    [InlineData("SUM(MAX(n))", "not allowed here")]
    [InlineData("CORRELATION(DISTINCT n, n)", "exactly one expression")]
    public void An_invalid_call_is_rejected(string sql, string message) =>
        Assert.Contains(message, Assert.Throws<SqlException>(() => Compile(sql)).Message);

    private static object? Fold(SqlCompiledAggregate aggregate, IEnumerable<int?> values) =>
        values.Aggregate(aggregate.Create(), (state, value) => aggregate.Add(state, [value], null));

    private static SqlCompiledAggregate Compile(string sql)
    {
        var limits = new SqlLimits { ValueSize = SqlLimits.Default.ValueSize with { Value = 1000 } };
        var compiler = new SqlExpressionCompiler(node => node is SqlColumnReference ? new(0, SqlType.Int) : null, limits);
        return compiler.CompileAggregate((SqlCall)SqlParser.ParseExpression(sql));
    }
}
