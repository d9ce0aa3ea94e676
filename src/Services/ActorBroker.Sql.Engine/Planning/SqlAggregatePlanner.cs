using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Plans GROUP BY, and rewrites expressions over the query's row into expressions over a group's row.</summary>
internal sealed class SqlAggregatePlanner
{
    private readonly SqlQueryScope scope;
    private readonly SqlExpression[] keys;
    private readonly SqlCall[] calls;
    private readonly SqlWindowStep? window;
    private readonly List<SqlPlanField> row = [];
    private readonly List<SqlPlanField> arguments = [];
    private readonly Dictionary<SqlExpression, string> fieldNames = [];

    public SqlAggregatePlanner(SqlQueryScope scope, SqlExpression[] keys, SqlCall[] calls, SqlWindowStep? window)
    {
        (this.scope, this.keys, this.calls, this.window) = (scope, keys, calls, window);
        foreach (var (index, key) in keys.Index())
        {
            AddField(key, $"KEY_{index}", scope.UseAsKey(key));
        }

        foreach (var (index, call) in calls.Index())
        {
            AddField(call, $"AGGREGATE_{index}", Check(call));
        }

        foreach (var bound in window is null ? [] : SqlSource.WindowBounds)
        {
            AddField(new SqlColumnReference(SqlQueryScope.Computed, bound.Name), bound.Name, bound.Type);
        }

        Compiler = SqlPlanCompiler.Over(row, scope.Limits, scope.Functions, scope.IsLegacy);
    }

    public SqlExpressionCompiler Compiler { get; }

    public static IEnumerable<SqlCall> CallsIn(SqlExpression? expression, SqlFunctionRegistry functions) =>
        expression?.DescendantsAndSelf().OfType<SqlCall>().Where(call => functions.IsAggregate(call.Name)) ?? [];

    public SqlExpression Rewrite(SqlExpression bound) => bound.Rewrite(node => node switch
    {
        SqlLiteral => node,
        _ when fieldNames.TryGetValue(node, out var name) => new SqlColumnReference(SqlQueryScope.Computed, name) { Span = node.Span },
        SqlColumnReference { Qualifier: not null, Name: var name } => throw new SqlException(
            $"Column {name} must be in GROUP BY or inside an aggregate function, such as LATEST_BY_OFFSET({name}).", node.Span),
        _ => null,
    });

    /// <param name="inputKeys">The expressions that are equal to each key column of the input.</param>
    public SqlAggregateStep ToStep(SqlExpression[][] inputKeys, SqlExpression? having)
    {
        if (having is not null)
        {
            having = Rewrite(having);
            Compiler.CompileCondition(having);
        }

        var isKeyed = scope.Sources[0].Source is { IsTable: false, Window: null }
            && inputKeys.Length == keys.Length && inputKeys.Zip(keys).All(static pair => pair.First.Contains(pair.Second));
        return new(
            "Group", [.. keys.Select(SqlFormatter.FormatForStorage)], [.. calls.Select(SqlFormatter.FormatForStorage)], row, !isKeyed)
        {
            Arguments = [.. arguments.Distinct()],
            Window = window,
            Having = having is null ? null : SqlFormatter.FormatForStorage(having),
        };
    }

    private SqlType Check(SqlCall call)
    {
        var columns = call.DescendantsAndSelf().OfType<SqlColumnReference>();
        if (window is not null && columns.FirstOrDefault(static column => SqlQueryScope.IsWindowBound(column.Name)) is { } bound)
        {
            throw new SqlException($"{bound.Name} cannot be aggregated. Select it directly.", bound.Span);
        }

        var aggregate = scope.Compiler.CompileAggregate(call);
        if (scope.Sources[0].Source.IsTable && !aggregate.CanSubtract)
        {
            throw new SqlException(
                $"{call.Name} cannot aggregate a table, because it cannot subtract a row that changes. Aggregate a stream.", call.Span);
        }

        scope.Read(aggregate.Columns);
        arguments.AddRange(aggregate.Columns.Order().Select(slot => scope.Row[slot]));
        return SqlQueryScope.Concrete(aggregate.Type, call.Span);
    }

    private void AddField(SqlExpression expression, string name, SqlType type)
    {
        fieldNames[expression] = name;
        row.Add(new(SqlQueryScope.Computed, name, type));
    }
}
