using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;
using ActorBroker.Sql.Language.UserFunctions;
using ActorBroker.Sql.Tests.Scans;

namespace ActorBroker.Sql.Tests;

public sealed class UserFunctionTests
{
    private static readonly SqlFunctionRegistry Functions = Load(Assert.Fail, typeof(FleetFunctions), typeof(SpreadAggregate));

    private readonly PlannedCatalog catalog = new() { Functions = Functions };
    private readonly List<string> errors = [];

    [Theory]
    [InlineData("twice(4)", "INTEGER", "8")]
    [InlineData("TWICE(3000000000)", "BIGINT", "6000000000")]
    [InlineData("TWICE(CAST(NULL AS INT))", "INTEGER", "null")]
    [InlineData("TWICE(1.26)", "DECIMAL(6, 1)", "2.5")]
    [InlineData("LABEL(NULL)", "STRING", "none:0")]
    [InlineData("LABEL('van', 1, 2)", "STRING", "van:3")]
    [InlineData("NOON('2024-02-29')", "TIMESTAMP", "2024-02-29T12:00:00.000")]
    [InlineData("DRIVE(STRUCT(plate := 'x'), ARRAY[1, 2])", "STRUCT<`PLATE` STRING, `KM` BIGINT>", "Struct{PLATE=x,KM=3}")]
    [InlineData("INVERT(MAP('a' := 1))", "MAP<INTEGER, STRING>", "{1=a}")]
    public void A_scalar_function_converts_its_arguments_and_result(string sql, string type, string value)
    {
        var expression = Compile(sql);
        Assert.Equal((type, value), ($"{expression.Type}", SqlValues.ToText(expression.Evaluate([]))));
    }

    [Theory]
    [InlineData("COALESCE(TWICE(2147483647), -1)", "-1", "TWICE failed: Arithmetic")]
    [InlineData("TWICE(99999.0)", "null", "does not fit DECIMAL(6, 1)")]
    [InlineData("DRIVE(STRUCT(plate := 'x'), ARRAY[1, NULL])", "null", "Use a nullable type")]
    public void A_function_that_throws_is_a_failed_call(string sql, string value, string message)
    {
        Assert.Equal(value, SqlValues.ToText(Compile(sql).Evaluate([], error => errors.Add(error.Message))));
        Assert.Contains(message, Assert.Single(errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("STREAM", "id, COUNT_UP(n) FROM a", "a:k:,2 a:j:,-1", "k:1 k:2", 1)]
    [InlineData("TABLE", "id, SPREAD(n) FROM a GROUP BY id", "a:k:,5 a:k:,-1 a:k:, a:k:,2", "k:0 k:0 k:0 k:3", 1)]
    [InlineData("TABLE", "tag, SPREAD(x) FROM t GROUP BY tag", "t:k:p,1 t:j:p,9 t:j:p,4", "p:0 p:8 p:3", 0)]
    public void A_persistent_query_calls_table_and_aggregate_functions(string kind, string query, string input, string output, int failures)
    {
        var plan = catalog.Execute($"CREATE {kind} r AS SELECT {query}").Query!.Plan;

        Assert.Equal(output, PlanRun.Of(plan, input, With(Functions)));
        Assert.Equal(failures, errors.Count);
    }

    [Fact]
    public void Sessions_merge_their_states()
    {
        var plan = catalog.Push("SELECT SPREAD(n) FROM a WINDOW SESSION (1 HOUR) GROUP BY id EMIT CHANGES");
        Assert.EndsWith(" 7", PlanRun.Of(plan, "a:k:,1 a:k:,8", With(Functions)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_ad_hoc_query_calls_every_kind_of_function()
    {
        var session = new ScanSession();
        session.Context = session.Context with { Functions = Functions };
        session.Fill("legs", """{"km":3}""", """{"km":7}""");

        Assert.Equal("8", await session.QueryAsync("SELECT SPREAD(TWICE(km)) FROM legs"));
        Assert.Equal("1; 2; 3", await session.QueryAsync("SELECT COUNT_UP(km) FROM legs WHERE km = 3"));
    }

    [Fact]
    public void A_table_function_that_never_ends_exceeds_the_size_limit() => Assert.Throws<SqlLimitException>(() =>
        Compiler().CompileTableFunction((SqlCall)SqlParser.ParseExpression("COUNT_UP(9000000000)")).Evaluate([], null));

    [Fact]
    public void A_stored_query_names_a_function_that_is_missing_or_has_changed()
    {
        var plan = catalog.Execute("CREATE STREAM r AS SELECT id, TWICE(n) FROM a").Query!.Plan;

        Assert.Contains("calls TWICE, but this node has no such function", FailureWith(SqlFunctionRegistry.Default));
        Assert.Contains("INTEGER, but with this node's TWICE it has the type STRING", FailureWith(Load(_ => { }, typeof(FaultyFunctions))));

        string FailureWith(SqlFunctionRegistry functions) =>
            Assert.Throws<SqlException>(() => SqlTopology.Build(plan, With(functions))).Message;
    }

    [Fact]
    public void A_faulty_declaration_is_reported_and_the_others_load()
    {
        var loaded = Load(errors.Add, typeof(FaultyFunctions));

        Assert.Equal(["TWICE"], loaded.All.Where(function => function.Origin is not null).Select(function => function.Name));
        string[] causes =
            ["IAggregateFunction", "built-in", "no type for System.Guid", "must return an array", "same SQL types", "recursive"];
        Assert.Equal(causes, errors, (cause, error) => error.Contains(cause, StringComparison.Ordinal));
    }

    private static SqlFunctionRegistry Load(Action<string> report, params Type[] types)
    {
        var found = new SqlUserFunctionSet((_, reason) => report(reason));
        Array.ForEach(types, type => found.Add(type, "fleet.dll"));
        return found.ToRegistry();
    }

    private static SqlExpressionCompiler Compiler() => new(_ => null, SqlLimits.Default) { Functions = Functions };

    private static SqlCompiledExpression Compile(string sql) => Compiler().Compile(SqlParser.ParseExpression(sql));

    private SqlTopologyOptions With(SqlFunctionRegistry functions) =>
        new(SqlLimits.Default) { Functions = functions, OnError = error => errors.Add(error.Message) };

    public sealed record FleetVan(string Plate, long? Km);

    public sealed record FleetConvoy(int Size, FleetConvoy? Next);

    public static class FleetFunctions
    {
        [ScalarFunction("twice")]
        public static int Twice(int x) => checked(2 * x);

        [ScalarFunction("twice")]
        public static long Twice(long x) => 2 * x;

        [ScalarFunction("twice", Precision = 6, Scale = 1)]
        public static decimal Twice(decimal x) => 2 * x;

        [ScalarFunction("LABEL")]
        public static string Label(string? name, params int[] parts) => $"{name ?? "none"}:{parts.Sum()}";

        [ScalarFunction("NOON")]
        public static DateTime Noon(DateOnly day) => day.ToDateTime(new(12, 0, 0, 0, 999));

        [ScalarFunction("DRIVE")]
        public static FleetVan Drive(FleetVan van, IReadOnlyList<long> legs) => van with { Km = (van.Km ?? 0) + legs.Sum() };

        [ScalarFunction("INVERT")]
        public static Dictionary<int, string> Invert(IReadOnlyDictionary<string, int> map) => map.ToDictionary(x => x.Value, x => x.Key);

        [TableFunction("COUNT_UP")]
        public static IEnumerable<long> CountUp(long last)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(last);
            for (var i = 1L; i <= last; i++)
            {
                yield return i;
            }
        }
    }

    [AggregateFunction("SPREAD")]
    public sealed class SpreadAggregate : ITableAggregateFunction<long, List<long>, long>
    {
        public List<long> Create() => [];

        public List<long> Add(List<long> state, long input)
        {
            state.Add(input);
            ArgumentOutOfRangeException.ThrowIfNegative(input);
            return state;
        }

        public List<long> Subtract(List<long> state, long input) => [.. state.Where(other => other != input)];

        public List<long> Merge(List<long> earlier, List<long> later) => [.. earlier, .. later];

        public long GetResult(List<long> state) => state is [] ? 0 : state.Max() - state.Min();
    }

    [AggregateFunction("NO_INTERFACE")]
    public sealed class FaultyFunctions
    {
        [ScalarFunction("abs")]
        public static int BuiltIn(int x) => x;

        [ScalarFunction("UNMAPPED")]
        public static Guid Unmapped() => Guid.Empty;

        [TableFunction("ONE")]
        public static int NotASequence() => 1;

        [ScalarFunction("TWICE")]
        public static string First(int x) => $"{x}{x}";

        [ScalarFunction("TWICE")]
        public static string Second(int? x) => $"{x}{x}";

        [ScalarFunction("CONVOY")]
        public static FleetConvoy Recursive() => new(1, null);
    }
}
