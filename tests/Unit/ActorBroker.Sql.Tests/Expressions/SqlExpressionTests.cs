using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests.Expressions;

public sealed class SqlExpressionTests
{
    private static readonly string[] Names = ["N", "MISSING", "CITY", "ROWTIME", "XS"];
    private static readonly SqlType[] Types = [SqlType.Int, SqlType.Int, SqlType.String, SqlType.BigInt, SqlType.Array(SqlType.Int)];
    private static readonly object?[] Row = [7, null, "Graz", 60_000L, new object?[] { 3, null, 1, 3 }];

    [Theory]
    [InlineData("-n / 2", "INTEGER", "-3")]
    [InlineData("-2147483648 / -1", "INTEGER", "-2147483648")]
    [InlineData("n * 3000000000", "BIGINT", "21000000000")]
    [InlineData("n / 0e0", "DOUBLE", "Infinity")]
    [InlineData("missing + 1", "INTEGER", "null")]
    [InlineData("1.25 + 10.5", "DECIMAL(5, 2)", "11.75")]
    [InlineData("1.25 * -0.2", "DECIMAL(6, 3)", "-0.250")]
    [InlineData("2.0 / -3.0", "DECIMAL(8, 6)", "-0.666667")]
    [InlineData("n % 2.5", "DECIMAL(2, 1)", "2.0")]
    [InlineData("city + '!' || NULL", "STRING", "Graz!")]
    [InlineData("CASE n WHEN 1 THEN 1 / 0 WHEN 7 THEN 2 ELSE 1e0 END", "DOUBLE", "2.0")]
    [InlineData("CASE WHEN missing > 1 THEN 'a' END", "STRING", "null")]
    [InlineData("NOT (NULL AND TRUE)", "BOOLEAN", "null")]
    [InlineData("CAST(-1.25 AS DECIMAL(2, 1))", "DECIMAL(2, 1)", "-1.3")]
    [InlineData("CAST(1e30 AS INT)", "INTEGER", "2147483647")]
    [InlineData("CAST('2025-01-02 03:04:05.123456789+0100' AS TIMESTAMP)", "TIMESTAMP", "2025-01-02T02:04:05.123")]
    [InlineData("CAST('2025-01-02T03:04:05Z' AS TIMESTAMP)", "TIMESTAMP", "2025-01-02T03:04:05.000")]
    [InlineData("CAST('2025-06' AS DATE)", "DATE", "2025-06-01")]
    [InlineData("CAST('03:04:05' AS TIME)", "TIME", "03:04:05")]
    [InlineData("CAST(STRUCT(a := 1, b := 2) AS STRUCT<c INT, b DOUBLE>)", "STRUCT<`C` INTEGER, `B` DOUBLE>", "Struct{B=2.0}")]
    [InlineData("ARRAY[xs[0], xs[1], xs[-2], xs[5], xs[-5], '4']", "ARRAY<INTEGER>", "[null, 3, 1, null, null, 4]")]
    [InlineData("MAP(city := STRUCT(a := n))['Graz']->a", "INTEGER", "7")]
    [InlineData("ABS(-1.50)", "DECIMAL(3, 2)", "1.50")]
    [InlineData("CEIL(9.1)", "DECIMAL(3, 1)", "10.0")]
    [InlineData("FLOOR(-1.5e0)", "DOUBLE", "-2.0")]
    [InlineData("ROUND(-1.5e0)", "BIGINT", "-1")]
    [InlineData("ROUND(1.005e0, 2)", "DOUBLE", "1.01")]
    [InlineData("ROUND(-1.255, 2)", "DECIMAL(5, 3)", "-1.250")]
    [InlineData("ROUND(1.5e0, -2147483648)", "DOUBLE", "0.0")]
    [InlineData("TRUNC(9007199254740999, -1)", "BIGINT", "9007199254740990")]
    [InlineData("ARRAY[CBRT(27), LOG(100), LOG(2, 8), LOG(0, 1), DEGREES(PI())]", "ARRAY<DOUBLE>", "[3.0, 2.0, 3.0, NaN, 180.0]")]
    [InlineData("ROUND(GEO_DISTANCE(0, 0, 0, 90, 'miles'))", "BIGINT", "6219")]
    [InlineData("GREATEST(missing, 1, 2, 3, 4, 5, n, ROWTIME)", "BIGINT", "60000")]
    [InlineData("COALESCE(missing, NULLIF(n, 7), IFNULL(NULL, 2))", "INTEGER", "2")]
    [InlineData("GREATEST('2024-05-06', DATE '2024-01-01', NULL)", "DATE", "2024-05-06")]
    [InlineData("LEAST(TIME '10:00', '09:30')", "TIME", "09:30")]
    [InlineData("COALESCE(FROM_UNIXTIME(missing), '2024-05-06T07')", "TIMESTAMP", "2024-05-06T07:00:00.000")]
    [InlineData("FORMAT_DATE(DATEADD(DAYS, 1, '2024-02-28'), 'd.M.')", "STRING", "29.2.")]
    [InlineData("ARRAY[STRUCT(a := n), STRUCT(b := city)][2]", "STRUCT<`A` INTEGER, `B` STRING>", "Struct{B=Graz}")]
    [InlineData("STRUCT(a := n) IN (STRUCT(b := 7), STRUCT(a := '7'))", "BOOLEAN", "true")]
    [InlineData("ARRAY[MAP('k' := ARRAY[n]), MAP('k' := ARRAY['8'])][2]", "MAP<STRING, ARRAY<INTEGER>>", "{k=[8]}")]
    [InlineData("ARRAY_SORT(xs, 'desc')", "ARRAY<INTEGER>", "[3, 3, 1, null]")]
    [InlineData("ARRAY_CONCAT(NULL, ARRAY_REMOVE(xs, NULL))", "ARRAY<INTEGER>", "[3, 1, 3]")]
    [InlineData("ARRAY_UNION(xs, ARRAY[ROWTIME, 1])", "ARRAY<BIGINT>", "[3, null, 1, 60000]")]
    [InlineData("ARRAY_INTERSECT(xs, ARRAY[1, 3])", "ARRAY<INTEGER>", "[3, 1]")]
    [InlineData("ARRAY_EXCEPT(xs, ARRAY[1])", "ARRAY<INTEGER>", "[3, null]")]
    [InlineData("ARRAY_JOIN(SLICE(xs, 2, 3))", "STRING", "null,1")]
    [InlineData("SLICE(xs, 2, 5)", "ARRAY<INTEGER>", "null")]
    [InlineData("GENERATE_SERIES(n, 2, -2)", "ARRAY<INTEGER>", "[7, 5, 3]")]
    [InlineData("ENTRIES(AS_MAP(ARRAY['b', 'a'], xs), TRUE)[2]", "STRUCT<`K` STRING, `V` INTEGER>", "Struct{K=b,V=3}")]
    [InlineData("MAP_UNION(MAP('a' := 1), NULL)", "MAP<STRING, INTEGER>", "{a=1}")]
    [InlineData("TRANSFORM(xs, n => n + ROWTIME)", "ARRAY<BIGINT>", "[60003, null, 60001, 60003]")]
    [InlineData("TRANSFORM(ARRAY[5, 7], x => FILTER(xs, y => x + y > n))", "ARRAY<ARRAY<INTEGER>>", "[[3, 3], [3, 1, 3]]")]
    [InlineData("TRANSFORM(MAP('a' := 1), (k, v) => v, (k, v) => k)", "MAP<INTEGER, STRING>", "{1=a}")]
    [InlineData("REDUCE(FILTER(MAP('a' := 1, 'b' := 2), (k, v) => v > 1), city, (s, k, v) => s + k)", "STRING", "Grazb")]
    [InlineData("REDUCE(CAST(NULL AS ARRAY<INT>), n, (s, x) => s + x)", "INTEGER", "7")]
    [InlineData("REDUCE(ARRAY[9.25, 4.5], CAST(0 AS DECIMAL(6, 2)), (s, x) => s + x)", "DECIMAL(6, 2)", "13.75")]
    public void An_expression_has_a_type_and_a_value(string sql, string type, string value)
    {
        var expression = Compile(sql);
        Assert.Equal((type, value), (expression.Type.ToString(), SqlValues.ToText(expression.Evaluate(Row))));
    }

    [Theory]
    [InlineData("missing = missing OR missing <> 1 OR missing IN (NULL) OR missing BETWEEN 1 AND 2", false)]
    [InlineData("NOT (missing > 1) AND missing NOT IN (1) AND missing IS NOT DISTINCT FROM NULL", true)]
    [InlineData("NULL OR TRUE", true)]
    [InlineData("n = 0 AND 1 / 0 = 1", false)]
    [InlineData("n = 7.00 AND n IN (1.5, '7') AND 8 IN (1, n + 1) AND n BETWEEN 6.5 AND 7e0", true)]
    [InlineData("9007199254740993 > 9007199254740992.5", true)]
    [InlineData("SQRT(-1) < 1", false)]
    [InlineData("xs = ARRAY[3, NULL, 1, 3] AND MAP('a' := 1, 'b' := 2) = MAP('b' := 2, 'a' := 1)", true)]
    [InlineData("'1970-01-01T00:01' = ROWTIME AND ROWTIME BETWEEN '1970' AND '1971'", true)]
    [InlineData("CAST('2025-01-02' AS DATE) < CAST('2025-01-02T01' AS TIMESTAMP) AND CAST('10:00' AS TIME) > '09:59:59'", true)]
    [InlineData("'aab' LIKE '%ab' AND '' LIKE '%%' AND '😀' LIKE '_' AND 'a_' LIKE '_#_' ESCAPE '#' AND city LIKE city + '%'", true)]
    [InlineData("city LIKE 'graz' OR city LIKE '%a' OR city LIKE 'Graz_' OR city LIKE '' OR city LIKE 'G.az'", false)]
    public void A_condition_is_true_or_false(string sql, bool expected) => Assert.Equal(expected, Compile(sql).Evaluate(Row));

    [Theory]
    [InlineData("1 + ctiy", 5, "Did you mean CITY?")]
    [InlineData("RUOND(n)", 1, "Did you mean ROUND?")]
    [InlineData("CAST(n AS STRNG)", 11, "Did you mean STRING?")]
    [InlineData("ABS(city)", 1, "ABS does not accept (STRING)")]
    [InlineData("GREATEST(n, '1')", 1, "GREATEST does not accept")]
    [InlineData("GREATEST(DATE '2024', city)", 1, "GREATEST does not accept")]
    [InlineData("GREATEST(DATE '2024', 'soon')", 23, "not a valid DATE")]
    [InlineData("ABS(x => x)", 1, "ABS does not accept (lambda)")]
    [InlineData("city = n", 1, "Cannot compare STRING with INTEGER")]
    [InlineData("xs < xs", 1, "only for equality")]
    [InlineData("TRUE AND n", 10, "Expected BOOLEAN")]
    [InlineData("ROWTIME > 'noon'", 11, "not a valid TIMESTAMP")]
    [InlineData("CAST(n AS TIMESTAMP)", 1, "Use FROM_UNIXTIME")]
    [InlineData("FILTER(xs, x => x)", 17, "Expected BOOLEAN")]
    [InlineData("FILTER(xs, (x, y) => TRUE)", 12, "one parameter")]
    [InlineData("1 + SUM(n)", 5, "not allowed here")]
    [InlineData("LEAST(MAP('a' := 1))", 1, "cannot be ordered")]
    [InlineData("REDUCE(xs, 0.0, (s, x) => s + SQRT(x))", 27, "CAST(0 AS DOUBLE)")]
    [InlineData("REDUCE(xs, 0.0, (s, x) => s + x)", 27, "CAST(0 AS DECIMAL(12, 1))")]
    [InlineData("REDUCE(xs, 0, (s, x) => s + ROWTIME)", 25, "CAST(0 AS BIGINT)")]
    public void An_invalid_expression_is_rejected_with_its_position(string sql, int column, string message)
    {
        var error = Assert.Throws<SqlException>(() => Compile(sql));
        Assert.Contains(message, error.Message);
        Assert.Equal(column, error.Span.Column);
    }

    [Theory]
    [InlineData("1 / 0")]
    [InlineData("n % 0.0")]
    [InlineData("CAST(city AS INT)")]
    [InlineData("CAST(99.96 AS DECIMAL(3, 1))")]
    [InlineData("CAST('1e2000000000' AS DECIMAL(3, 1))")]
    [InlineData("GENERATE_SERIES(1, 2, 0)")]
    public void A_failure_is_reported_and_yields_null(string sql)
    {
        List<SqlValueException> errors = [];
        Assert.Null(Compile(sql).Evaluate(Row, errors.Add));
        Assert.Single(errors);
    }

    [Theory]
    [InlineData("COALESCE(PARSE_TIME(city, 'HH'), PARSE_TIME('09', 'HH'))", "09:00", 1)]
    [InlineData("CONCAT(city, URL_EXTRACT_HOST('a b'), FROM_BYTES(TO_BYTES(city, 'hex'), 'hex'))", "Graz", 2)]
    [InlineData("CASE WHEN PARSE_DATE(city, 'yyyy') IS NULL THEN 'bad' END", "bad", 1)]
    [InlineData("ABS(n / 0) IS NULL", "true", 1)]
    [InlineData("STRUCT(a := n / 0, b := STRUCT(c := CAST(city AS INT), d := n))", "Struct{B=Struct{D=7}}", 2)]
    [InlineData("ARRAY[n, n % 0, ARRAY_MAX(GENERATE_SERIES(1, n, 0))]", "[7, null, null]", 2)]
    [InlineData("MAP('a' := 1 / 0, 'b' := n)", "{a=null, b=7}", 1)]
    [InlineData("MAP(missing := 1, n := 2)", "{7=2}", 1)]
    [InlineData("TRANSFORM(ARRAY['2001', city], x => PARSE_DATE(x, 'yyyy'))", "[2001-01-01, null]", 1)]
    public void A_failure_is_confined_to_its_call_field_element_or_entry(string sql, string value, int failures)
    {
        List<SqlValueException> errors = [];
        Assert.Equal((value, failures), (SqlValues.ToText(Compile(sql).Evaluate(Row, errors.Add)), errors.Count));
        Assert.Throws<SqlValueException>(() => Compile(sql).Evaluate(Row));
    }

    [Theory]
    [InlineData("GENERATE_SERIES(n, 9223372036854775807)", "sql.max-value-size")]
    [InlineData("REDUCE(GENERATE_SERIES(1, 50), city, (s, x) => s + s)", "sql.max-value-size")]
    [InlineData("TRANSFORM(xs, x => GENERATE_SERIES(1, 200))", "sql.max-value-size")]
    [InlineData("CAST(GENERATE_SERIES(1, 100) AS ARRAY<DECIMAL(900, 800)>)", "sql.max-value-size")]
    [InlineData("REDUCE(GENERATE_SERIES(1, 99), 0, (s, x) => REDUCE(GENERATE_SERIES(1, 99), 0, (t, y) => 1))", "sql.max-query-memory")]
    public void An_exceeded_limit_fails_the_query(string sql, string setting) =>
        Assert.Contains(setting, Assert.Throws<SqlLimitException>(() => Compile(sql).Evaluate(Row, null)).Message);

    [Fact]
    public void Intermediate_results_share_a_budget_for_each_row()
    {
        Assert.Throws<SqlLimitException>(() => Sum(40).Evaluate(Row));
        var allowed = Sum(20);
        Assert.All(Enumerable.Range(0, 5), _ => Assert.Equal(4000, allowed.Evaluate(Row)));

        static SqlCompiledExpression Sum(int terms) =>
            Compile(string.Join('+', Enumerable.Repeat("ARRAY_LENGTH(GENERATE_SERIES(n, 206))", terms)));
    }

    [Fact]
    public void A_slow_like_pattern_times_out()
    {
        object?[] row = [0, 0, new string('a', 1_000_000)];
        var like = Compile($"city LIKE '%{new string('a', 10_000)}b'");
        Assert.Contains("sql.regex-timeout", Assert.Throws<SqlLimitException>(() => like.Evaluate(row)).Message);
    }

    [Fact]
    public void Lambda_parameters_are_not_reported_as_columns() => Assert.Equal([3, 4], Compile("TRANSFORM(xs, n => n + ROWTIME)").Columns);

    [Fact]
    public void A_volatile_function_is_evaluated_for_each_row()
    {
        var random = Compile("RANDOM() + 1");
        Assert.False(random.IsConstant);
        Assert.NotEqual(random.Evaluate(Row), random.Evaluate(Row));
    }

    [Fact]
    public void An_inserted_value_must_fit_without_rounding()
    {
        Assert.Equal("5.0", SqlValues.ToText(Insert("5")));
        Assert.All(["5.55", "55", "'5'"], sql => Assert.Throws<SqlException>(() => Insert(sql)));

        static object? Insert(string sql) => Compiler().CompileAs(SqlParser.ParseExpression(sql), SqlType.Decimal(2, 1)).Evaluate([]);
    }

    [Fact]
    public void Cube_explode_returns_each_combination_once_within_the_size_limit()
    {
        Assert.Equal("[[null, null, null], [null, null, 2], [7, null, null], [7, null, 2]]", SqlValues.ToText(Cube("ARRAY[n, NULL, 2]")));
        Assert.Throws<SqlLimitException>(() => Cube("GENERATE_SERIES(1, 70)"));

        static object? Cube(string sql) =>
            Compiler().CompileTableFunction((SqlCall)SqlParser.ParseExpression($"CUBE_EXPLODE({sql})")).Evaluate(Row);
    }

    private static SqlCompiledExpression Compile(string sql) => Compiler().Compile(SqlParser.ParseExpression(sql));

    private static SqlExpressionCompiler Compiler()
    {
        var limits = new SqlLimits
        {
            ValueSize = SqlLimits.Default.ValueSize with { Value = 10_000 },
            QueryMemory = SqlLimits.Default.QueryMemory with { Value = 100_000 },
            RegexTime = SqlLimits.Default.RegexTime with { Value = 1 },
        };
        return new(Resolve, limits) { ColumnNames = Names };

        static SqlSlot? Resolve(SqlExpression node) =>
            node is SqlColumnReference column && Array.IndexOf(Names, column.Name) is >= 0 and var i ? new(i, Types[i]) : null;
    }
}
