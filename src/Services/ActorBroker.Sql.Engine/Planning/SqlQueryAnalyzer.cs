using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Checks one continuous query and turns it into a plan without a sink.</summary>
internal sealed class SqlQueryAnalyzer(SelectStatement query, SqlQueryScope scope, bool isPersistent)
{
    public const string ResultStore = "Result";

    private readonly SqlSource first = scope.Sources[0].Source;
    private readonly OrderedDictionary<SqlCall, SqlColumnReference> tableFunctions = [];
    private SqlAggregatePlanner? groups;

    public SqlQueryPlan Plan(IReadOnlyList<int> partitionCounts)
    {
        CheckClauses();
        var joins = new SqlJoinPlanner(scope, partitionCounts);
        foreach (var join in query.Joins)
        {
            joins.Add(join);
        }

        var where = PlanWhere();
        var partitionBy = query.PartitionBy switch
        {
            [] => null,
            [SqlLiteral { Value: null }] => [],
            var expressions => BindKeys(expressions),
        };
        var groupBy = BindKeys(query.GroupBy);
        var having = query.Having is null ? null : scope.Bind(query.Having);
        groups = PlanGroups(groupBy, having);
        var aggregation = groups?.ToStep(joins.Keys, having);
        var selected = new SqlSelectExpander(scope, isPersistent).Expand(query.Items, partitionBy, BindSelected, TypeOf);
        var keys = (groups is null ? partitionBy : groupBy)?.Select(static SqlExpression[] (key) => [key]).ToArray() ?? joins.Keys;
        var outputs = PlanOutputs(selected, keys);
        var isStored = groups is not null || (first.IsTable && (isPersistent || where is not null));
        return new(scope.ToInputs(), scope.Row, outputs, groups is not null || first.IsTable)
        {
            Semantics = scope.IsLegacy ? 1 : SqlQueryPlan.CurrentSemantics,
            Joins = joins.Steps,
            Where = where,
            TableFunctions = [.. tableFunctions.Keys.Select(SqlFormatter.FormatForStorage)],
            PartitionBy = partitionBy?.Select(SqlFormatter.FormatForStorage).ToArray(),
            Aggregation = aggregation,
            Store = isStored ? ResultStore : null,
            IsRoutable = aggregation is { Repartitions: true } || joins.IsRoutable,
        };
    }

    private bool IsTableFunction(SqlExpression node) => node is SqlCall call && scope.Functions.IsTableFunction(call.Name);

    private void CheckClauses()
    {
        const string BoundedOnly = "requires a query that ends: a SELECT without EMIT, outside CREATE.";
        (string? problem, SqlNode at) = query switch
        {
            { OrderBy: [var item, ..] } => ($"ORDER BY {BoundedOnly}", item),
            { Distinct: true } => ($"DISTINCT {BoundedOnly} Use GROUP BY instead.", query),
            { Limit: not null } when isPersistent => ("A persistent query never ends. Remove LIMIT.", query),
            { Emit: SqlEmit.Final, Window: null } => ("EMIT FINAL requires a windowed aggregation. Use EMIT CHANGES.", query),
            { Window: { } window } when first.IsTable => ($"WINDOW requires a stream, but {first.Name} is a table.", window),
            { Window: { } window, GroupBy: [] } => ("WINDOW requires GROUP BY.", window),
            { Having: { } having, GroupBy: [] } => ("HAVING requires GROUP BY. Use WHERE to filter rows.", having),
            { PartitionBy: [var key, ..], GroupBy: not [] } => ("GROUP BY already sets the key. Remove PARTITION BY.", key),
            { PartitionBy: [var key, ..] } when first.IsTable => ($"PARTITION BY requires a stream, but {first.Name} is a table.", key),
            _ => ((string?)null, (SqlNode)query),
        };
        if (problem is not null)
        {
            throw new SqlException(problem, at.Span);
        }
    }

    private string? PlanWhere()
    {
        if (query.Where is null)
        {
            return null;
        }

        var condition = scope.Bind(query.Where);
        scope.Read(scope.Compiler.CompileCondition(condition).Columns);
        return SqlFormatter.FormatForStorage(condition);
    }

    private SqlExpression[] BindKeys(SqlList<SqlExpression> expressions)
    {
        var keys = expressions.Select(expression => ExtractTableFunctions(scope.Bind(expression))).ToArray();
        var seen = new HashSet<SqlExpression>();
        foreach (var key in keys)
        {
            scope.UseAsKey(seen.Add(key) ? key : throw new SqlException("This expression is already in the key. Remove it.", key.Span));
        }

        return keys;
    }

    private SqlExpression BindSelected(SqlExpression expression) => ExtractTableFunctions(scope.Bind(expression, query.Window is not null));

    private SqlExpression ExtractTableFunctions(SqlExpression bound) => bound.Rewrite(node => node switch
    {
        SqlCaseWhen when node.DescendantsAndSelf().FirstOrDefault(IsTableFunction) is { } call =>
            throw new SqlException("A table function cannot be inside CASE. Put the CASE inside its argument.", call.Span),
        SqlCall call when IsTableFunction(call) => FieldOf(call) with { Span = call.Span },
        _ => null,
    });

    private SqlColumnReference FieldOf(SqlCall call)
    {
        if (first.IsTable)
        {
            throw new SqlException($"{call.Name} requires a stream, but {first.Name} is a table.", call.Span);
        }

        if (!tableFunctions.TryGetValue(call, out var field))
        {
            var compiled = scope.Compiler.CompileTableFunction(call);
            scope.Read(compiled.Columns);
            field = scope.AddField($"{call.Name}_{tableFunctions.Count}", SqlQueryScope.Concrete(compiled.Type.Element, call.Span));
            tableFunctions.Add(call, field);
        }

        return field;
    }

    private SqlAggregatePlanner? PlanGroups(SqlExpression[] keys, SqlExpression? having)
    {
        var expressions = query.Items
            .Select(static item => (item as SelectExpression)?.Expression ?? (item as SelectAllFields)?.Target)
            .OfType<SqlExpression>()
            .Select(BindSelected)
            .Append(having)
            .ToArray();
        var calls = expressions.SelectMany(expression => SqlAggregatePlanner.CallsIn(expression, scope.Functions)).Distinct().ToArray();
        var window = query.Window is null ? null : SqlWindowRules.Plan(query.Window, query.Emit == SqlEmit.Final);
        var written = expressions.SelectMany(static expression => expression?.DescendantsAndSelf().OfType<SqlCall>() ?? []);
        if (written.FirstOrDefault(call => scope.Functions.Find(call.Name) is null) is { } unknown)
        {
            // This throws with a suggestion. A misspelt aggregate would otherwise look like a mistake in GROUP BY.
            scope.Compiler.Compile(unknown);
        }

        return (keys, calls) switch
        {
            ([], []) => null,
            (_, []) => throw new SqlException("GROUP BY requires an aggregate function, such as COUNT(*).", keys[0].Span),
            ([], _) when isPersistent || query.PartitionBy is not [] =>
                throw new SqlException($"{calls[0].Name} requires GROUP BY, which gives the table its key.", calls[0].Span),
            _ => new(scope, keys is [] ? [new SqlLiteral(1)] : keys, calls, window),
        };
    }

    private SqlType TypeOf(SqlExpression bound) =>
        groups is null ? scope.Use(bound) : SqlQueryScope.Concrete(groups.Compiler.Compile(groups.Rewrite(bound)).Type, bound.Span);

    private SqlPlanOutput[] PlanOutputs(List<SqlExpandedColumn> selected, SqlExpression[][] keys)
    {
        var outputs = selected.Select(column => ToOutput(column, keys.Length)).ToArray();
        foreach (var (keyIndex, candidates) in keys.Index())
        {
            var key = Array.Find(candidates, candidate => selected.Exists(column => column.Bound == candidate));
            var positions = Enumerable.Range(0, selected.Count).Where(i => selected[i].Bound == key).ToArray();
            if (isPersistent && positions.Length != 1)
            {
                var text = SqlPlanText.Show(key ?? candidates[0], qualify: query.Joins.Count > 0);
                throw positions is []
                    ? new SqlException($"A persistent query must select its key. Add {text} to the SELECT list.", query.Items[0].Span)
                    : new SqlException($"The key is selected twice. Use AS_VALUE({text}) for a copy.", selected[positions[1]].Span);
            }

            foreach (var i in positions)
            {
                outputs[i] = outputs[i] with { Column = outputs[i].Column with { Role = SqlColumnRole.Key }, KeyIndex = keyIndex };
            }
        }

        return isPersistent ? [.. outputs.OrderBy(static output => output.KeyIndex ?? int.MaxValue)] : outputs;
    }

    private SqlPlanOutput ToOutput(SqlExpandedColumn column, int keyCount)
    {
        if (isPersistent)
        {
            SqlColumnRules.CheckName(column.Name, column.Span);
        }

        var isWindowed = groups is null || query.Window is not null;
        var text = SqlFormatter.FormatForStorage(groups?.Rewrite(column.Bound) ?? column.Bound);
        return new(new(column.Name, TypeOf(column.Bound), SqlColumnRole.Value), text)
        {
            KeyIndex = isPersistent || !isWindowed ? null : column.Bound switch
            {
                SqlColumnReference { Name: "WINDOWSTART" } => keyCount,
                SqlColumnReference { Name: "WINDOWEND" } => keyCount + 1,
                _ => null,
            },
        };
    }
}
