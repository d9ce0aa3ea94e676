using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests.Functions;

public sealed class SqlTextFunctionTests
{
    private static readonly SqlLimits Generous = new() { RegexTime = SqlLimits.Default.RegexTime with { Value = 600_000 } };

    [Fact]
    public void Functions_return_the_expected_values() =>
        Assert.All(SqlTextFunctionExamples.All, example => Assert.Equal(example.Result, Evaluate(example.Sql)));

    [Theory]
    [InlineData("2024-03-31 02:30", "2024-03-31T01:30:00.000")]
    [InlineData("2024-03-31 03:00", "2024-03-31T01:00:00.000")]
    [InlineData("2024-10-27 02:30", "2024-10-27T00:30:00.000")]
    [InlineData("2024-07-01 00:00 PDT", "2024-07-01T07:00:00.000")]
    public void Local_times_follow_daylight_saving_time(string local, string utc) =>
        Assert.Equal(utc, Evaluate($"PARSE_TIMESTAMP('{local}', 'yyyy-MM-dd HH:mm[ z]', 'Europe/Oslo')"));

    [Theory]
    [InlineData("REGEXP_EXTRACT('(', s)", "Unclosed group")]
    [InlineData("PARSE_DATE(s, 'yyyy-MM-ddT')", "Quote literal text")]
    [InlineData("PARSE_TIMESTAMP(s, 'yyyy', 'Europe/../UTC')", "Unknown time zone")]
    [InlineData("EXTRACTJSONFIELD(s, 'a')", "Start with $")]
    public void An_invalid_constant_pattern_is_rejected_before_any_row(string sql, string message) =>
        Assert.Contains(message, Assert.Throws<SqlException>(() => Compile(sql)).Message);

    [Theory]
    [InlineData("LPAD(s, 2147483647, 'x')")]
    [InlineData("REPLACE(s, 'a', s)")]
    [InlineData("REGEXP_REPLACE(s, '.+', REPLACE(s, 'a', '$0'))")]
    [InlineData("REGEXP_EXTRACT_ALL('(?=(.*))', s, 1)")]
    public void A_huge_result_fails_with_the_setting(string sql) =>
        Assert.Contains("sql.max-value-size", Assert.Throws<SqlLimitException>(() => Evaluate(sql)).Message);

    [Fact]
    public void A_slow_regular_expression_fails_with_the_setting()
    {
        var slow = Compile("REGEXP_EXTRACT('^(a|aa)+$', s)", new() { RegexTime = Generous.RegexTime with { Value = 20 } });

        Assert.Contains("sql.regex-timeout", Assert.Throws<SqlLimitException>(() => slow.Evaluate([new string('a', 99) + "!"])).Message);
    }

    [Fact]
    public void A_pattern_may_change_from_row_to_row()
    {
        var extract = Compile("REGEXP_EXTRACT(s, 'a1')");

        Assert.Equal(["1", "a"], new[] { extract.Evaluate([@"\d"]), extract.Evaluate([@"\D"]) });
    }

    [Theory]
    [InlineData("UUID()", false)]
    [InlineData("UNIX_TIMESTAMP()", false)]
    [InlineData("UNIX_TIMESTAMP(FROM_UNIXTIME(1))", true)]
    public void Only_repeatable_calls_are_constant(string sql, bool constant) => Assert.Equal(constant, Compile(sql).IsConstant);

    private static SqlCompiledExpression Compile(string sql, SqlLimits? limits = null) =>
        new SqlExpressionCompiler(node => node is SqlColumnReference ? new SqlSlot(0, SqlType.String) : null, limits ?? Generous)
            .Compile(SqlParser.ParseExpression(sql));

    private static string Evaluate(string sql)
    {
        var failed = false;
        var value = Compile(sql).Evaluate([new string('a', 100_000)], _ => failed = true);
        return failed ? "error" : SqlValues.ToText(value);
    }
}
