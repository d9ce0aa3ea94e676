using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Tests.Expressions;

public sealed class SqlOverloadTests
{
    private static readonly string[] EdgeValues =
    [
        "NULL", "TRUE", "0", "1", "-1", "2147483647", "-2147483648", "-9223372036854775808", "-9.99", "1e308", "SQRT(-1)", "''", "'a'",
        "'DAYS'", "'UTC'", "'[1]'", "TO_BYTES('abcd', 'utf8')", "CAST('9999-12-31' AS DATE)", "CAST('00:00' AS TIME)",
        "CAST('0001' AS TIMESTAMP)", "ARRAY[1, NULL]", "ARRAY['a']", "SLICE(ARRAY[1.5], 1, 0)", "MAP('a' := 1)", "STRUCT(a := 1)",
    ];

    [Fact]
    public void Functions_return_their_declared_type_or_a_sql_error_for_edge_values()
    {
        var compiler = new SqlExpressionCompiler(_ => null, SqlLimits.Default);
        var samples = EdgeValues.Select(sql => SqlParser.ParseExpression(sql)).ToDictionary(e => e, e => compiler.Compile(e).Type);
        var random = new Random(1);
        var calls =
            from function in SqlFunctionRegistry.Default.All
            where function.Kind != SqlFunctionKind.Table
            from overload in function.Overloads
            let choices = overload.Parameters.Select(p => samples.Where(s => p.Pattern.Match(s.Value, []) is not null).ToArray()).ToArray()
            from _ in Enumerable.Range(0, 20)
            select new SqlCall(function.Name, [.. choices.Select(choice => choice[random.Next(choice.Length)].Key)]);
        var results = calls.Select(call => (Call: call, Valid: Check(compiler, call))).ToList();
        Assert.Empty(results.Where(result => result.Valid == false).Select(result => SqlFormatter.Format(result.Call)));
        Assert.True(results.Count(result => result.Valid == true) > results.Count / 2);
    }

    private static bool? Check(SqlExpressionCompiler compiler, SqlCall call)
    {
        try
        {
            if (SqlFunctionRegistry.Default.IsAggregate(call.Name))
            {
                var aggregate = compiler.CompileAggregate(call);
                var state = aggregate.Add(aggregate.Create(), [], null);
                return HasType(state, aggregate.StateType) && HasType(aggregate.Result(state), aggregate.Type);
            }

            var expression = compiler.Compile(call);
            return HasType(expression.Evaluate([]), expression.Type);
        }
        catch (Exception error) when (error is SqlException or SqlValueException)
        {
            return null;
        }
    }

    private static bool HasType(object? value, SqlType type) => (value, type.Kind) switch
    {
        (null, _) or (bool, SqlTypeKind.Boolean) or (int, SqlTypeKind.Int) or (long, SqlTypeKind.BigInt) => true,
        (double, SqlTypeKind.Double) or (string, SqlTypeKind.String) or (byte[], SqlTypeKind.Bytes) => true,
        (DateOnly, SqlTypeKind.Date) or (TimeOnly, SqlTypeKind.Time) or (DateTime, SqlTypeKind.Timestamp) => true,
        (SqlDecimal number, SqlTypeKind.Decimal) => number.Scale == type.Scale,
        (object?[] items, SqlTypeKind.Array) => items.All(item => HasType(item, type.Element)),
        (SqlMap map, SqlTypeKind.Map) => map.All(entry => HasType(entry.Key, type.Key) && HasType(entry.Value, type.Value)),
        (SqlStruct fields, _) => fields.Type == type && fields.Values.Zip(type.Fields).All(pair => HasType(pair.First, pair.Second.Type)),
        _ => false,
    };
}
