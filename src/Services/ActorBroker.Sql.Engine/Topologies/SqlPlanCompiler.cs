using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>Compiles the expressions of a plan for one row layout. An expression that fails is reported and yields NULL.</summary>
internal sealed class SqlPlanCompiler(SqlQueryPlan plan, IReadOnlyList<SqlPlanField> fields, SqlTopologyOptions options)
{
    private readonly SqlExpressionCompiler compiler = Over(fields, options.Limits, options.Functions, plan.IsLegacy);
    private readonly Action<SqlValueException>? onError = options.OnError;

    public static SqlExpressionCompiler Over(
        IReadOnlyList<SqlPlanField> fields, SqlLimits limits, SqlFunctionRegistry functions, bool isLegacy = false)
    {
        var slots = new Dictionary<(string?, string), SqlSlot>();
        foreach (var (index, field) in fields.Index())
        {
            slots[(field.Source, field.Name)] = new(index, field.Type);
        }

        return new(node => node is SqlColumnReference column ? slots.GetValueOrDefault((column.Qualifier, column.Name)) : null, limits)
        {
            Functions = functions,
            IsLegacy = isLegacy,
        };
    }

    /// <param name="planned">The type that the plan recorded for the result, if any.</param>
    public Func<object?[], object?> Value(string text, SqlType? planned = null)
    {
        var syntax = Parse(text);
        var expression = compiler.Compile(syntax);
        CheckType(syntax, expression.Type, planned);
        return syntax is SqlColumnReference && expression.Columns is [var slot]
            ? row => row[slot]
            : row => expression.Evaluate(row, onError);
    }

    public Func<object?[], object?[]> Values(IEnumerable<string> texts, IReadOnlyList<SqlPlanField>? planned = null)
    {
        var expressions = texts.Select((text, i) => Value(text, planned?[i].Type)).ToArray();
        return row =>
        {
            var values = new object?[expressions.Length];
            long size = 0;
            for (var i = 0; i < values.Length; i++)
            {
                values[i] = Measure(expressions[i](row), ref size);
            }

            return values;
        };
    }

    public Func<object?[], IReadOnlyList<object?>> TableFunction(string text, SqlPlanField planned)
    {
        var syntax = (SqlCall)Parse(text);
        var call = compiler.CompileTableFunction(syntax);
        CheckType(syntax, call.Type.Element, planned.Type);
        return row => (object?[]?)call.Evaluate(row, onError) ?? [];
    }

    /// <summary>Adds a value to the size of the row being built. Expressions limit each value, but not their sum.</summary>
    public T Measure<T>(T value, ref long rowSize)
    {
        rowSize += SqlValues.EstimateSize(value);
        options.Limits.QueryMemory.Check(rowSize, "A row");
        return value;
    }

    public SqlCompiledAggregate Aggregate(string text, SqlPlanField planned)
    {
        var syntax = (SqlCall)Parse(text);
        var call = compiler.CompileAggregate(syntax);
        CheckType(syntax, call.Type, planned.Type);
        return call;
    }

    public IEnumerable<int> ReadsOf(string text) => compiler.Compile(Parse(text)).Columns;

    private static IEnumerable<string> CallsIn(SqlExpression syntax) =>
        syntax.DescendantsAndSelf().OfType<SqlCall>().Select(call => call.Name);

    private SqlExpression Parse(string text)
    {
        var syntax = SqlParser.ParseExpression(text);
        var missing = CallsIn(syntax).FirstOrDefault(name => options.Functions.Find(name) is null);
        return missing is null ? syntax : throw new SqlException(
            $"The query calls {missing}, but this node has no such function. Add its plug-in to sql.plugin-path, and restart the node.");
    }

    /// <summary>A plug-in can be replaced while the plans that call its functions remain.</summary>
    private void CheckType(SqlExpression syntax, SqlType actual, SqlType? planned)
    {
        if (planned is not null && actual != planned
            && CallsIn(syntax).FirstOrDefault(name => options.Functions.Find(name)!.Origin is not null) is { } changed)
        {
            throw new SqlException(
                $"The query was created for a result of type {planned}, but with this node's {changed} it has the type {actual}. "
                + "Restore the earlier plug-in, or create the query again.");
        }
    }
}
