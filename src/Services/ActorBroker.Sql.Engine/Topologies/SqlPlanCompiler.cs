using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>Compiles the expressions of a plan for one row layout. An expression that fails is reported and yields NULL.</summary>
internal sealed class SqlPlanCompiler(IReadOnlyList<SqlPlanField> fields, SqlTopologyOptions options)
{
    private readonly SqlExpressionCompiler compiler = Over(fields, options.Limits);
    private readonly Action<SqlValueException>? onError = options.OnError;

    public static SqlExpressionCompiler Over(IReadOnlyList<SqlPlanField> fields, SqlLimits limits)
    {
        var slots = new Dictionary<(string?, string), SqlSlot>();
        foreach (var (index, field) in fields.Index())
        {
            slots[(field.Source, field.Name)] = new(index, field.Type);
        }

        return new(node => node is SqlColumnReference column ? slots.GetValueOrDefault((column.Qualifier, column.Name)) : null, limits);
    }

    public Func<object?[], object?> Value(string text)
    {
        var syntax = SqlParser.ParseExpression(text);
        var expression = compiler.Compile(syntax);
        return syntax is SqlColumnReference && expression.Columns is [var slot]
            ? row => row[slot]
            : row => expression.Evaluate(row, onError);
    }

    public Func<object?[], object?[]> Values(IEnumerable<string> texts)
    {
        var expressions = texts.Select(Value).ToArray();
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

    public Func<object?[], IReadOnlyList<object?>> TableFunction(string text)
    {
        var call = compiler.CompileTableFunction((SqlCall)SqlParser.ParseExpression(text));
        return row => (object?[]?)call.Evaluate(row, onError) ?? [];
    }

    /// <summary>Adds a value to the size of the row being built. Expressions limit each value, but not their sum.</summary>
    public T Measure<T>(T value, ref long rowSize)
    {
        rowSize += SqlValues.EstimateSize(value);
        options.Limits.QueryMemory.Check(rowSize, "A row");
        return value;
    }

    public SqlCompiledAggregate Aggregate(string text) => compiler.CompileAggregate((SqlCall)SqlParser.ParseExpression(text));

    public IEnumerable<int> ReadsOf(string text) => compiler.Compile(SqlParser.ParseExpression(text)).Columns;
}
