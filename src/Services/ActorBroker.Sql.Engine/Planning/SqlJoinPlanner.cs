using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Plans joins from left to right, and tracks how the result so far is keyed and partitioned.</summary>
internal sealed class SqlJoinPlanner(SqlQueryScope scope, IReadOnlyList<int> partitionCounts)
{
    private readonly SqlSource first = scope.Sources[0].Source;

    // The input whose key format the result has, or null for the internal format.
    private int? keyInput = 0;

    public List<SqlJoinStep> Steps { get; } = [];

    /// <summary>Gets, for each key column, the expressions that are equal to it, in order of preference.</summary>
    public SqlExpression[][] Keys { get; private set; } = [.. scope.Sources[0].Keys.Select(static SqlExpression[] (key) => [key])];

    /// <summary>Gets a value indicating whether a key's partition can be computed. A registry format hashes a schema id too.</summary>
    public bool IsRoutable => keyInput is not { } input || !scope.Sources[input].Source.KeyFormat.UsesRegistry;

    private int RightIndex => Steps.Count + 1;

    private SqlScopeSource Right => scope.Sources[RightIndex];

    public void Add(JoinClause join)
    {
        var (left, right, written) = SplitCondition(join.On);
        var (type, rightType) = (scope.UseAsKey(left), scope.UseAsKey(right));
        if (type != rightType)
        {
            throw new SqlException($"The join compares {type} with {rightType}. Use CAST to give both sides one type.", join.On.Span);
        }

        var (isLeftKey, isRightKey) = (Keys is [var equal] && equal.Contains(left), Right.Keys is [var key] && key == right);
        var method = MethodOf(join, isLeftKey, isRightKey);
        CheckPartitions(method);
        var (encoding, movesLeft, movesRight) = Align(join, isLeftKey, isRightKey);
        var isForeign = method == SqlJoinMethod.ForeignKey;
        int? keySlot = null;
        if (!isForeign)
        {
            keyInput = encoding;
            SqlExpression[] candidates = [.. isLeftKey && Steps.Count > 0 ? Keys[0] : [], .. scope.IsLegacy ? written : [left, right]];
            keySlot = Rekey(join.Kind == SqlJoinKind.Full ? [] : candidates, type);
        }

        Steps.Add(new(
            $"Join{RightIndex}",
            method,
            new(SqlFormatter.FormatForStorage(left), join.Kind is SqlJoinKind.Left or SqlJoinKind.Full, movesLeft && !isForeign),
            new(SqlFormatter.FormatForStorage(right), join.Kind is SqlJoinKind.Right or SqlJoinKind.Full, movesRight))
        {
            KeyInput = encoding,
            KeySlot = keySlot,
            Within = join.Within is null ? null : SqlWindowRules.Plan(join.Within),
        });
    }

    private (SqlExpression Left, SqlExpression Right, SqlExpression[] Written) SplitCondition(SqlExpression condition)
    {
        if (scope.Bind(condition) is not SqlBinary { Operator: SqlBinaryOperator.Equal, Left: var x, Right: var y })
        {
            throw new SqlException("A join condition must be one equality. Move other conditions to WHERE.", condition.Span);
        }

        var (xIndex, yIndex) = (SourceIndexOf(x), SourceIndexOf(y));
        if (xIndex == yIndex || Math.Max(xIndex, yIndex) != RightIndex)
        {
            throw new SqlException($"The join condition must compare {Right.Alias} with a source before it.", condition.Span);
        }

        return yIndex == RightIndex ? (x, y, [x, y]) : (y, x, [x, y]);
    }

    private int SourceIndexOf(SqlExpression side)
    {
        var qualifiers = side.DescendantsAndSelf().Select(static node => (node as SqlColumnReference)?.Qualifier).OfType<string>();
        return qualifiers.Distinct().ToArray() is [var qualifier]
            ? scope.Sources.FindIndex(source => source.Qualifier == qualifier)
            : throw new SqlException("Each side of a join condition must refer to exactly one source.", side.Span);
    }

    private SqlJoinMethod MethodOf(JoinClause join, bool isLeftKey, bool isRightKey)
    {
        var method = (first.IsTable, Right.Source.IsTable) switch
        {
            (false, false) => SqlJoinMethod.StreamStream,
            (false, true) => SqlJoinMethod.StreamTable,
            (true, true) => isLeftKey ? SqlJoinMethod.TableTable : SqlJoinMethod.ForeignKey,
            _ => throw new SqlException("A table cannot be joined to a stream. Put the stream first.", join.Span),
        };
        var keepsRight = join.Kind is SqlJoinKind.Right or SqlJoinKind.Full;
        var problem = method switch
        {
            SqlJoinMethod.StreamStream => join.Within is null ? "A stream-stream join requires WITHIN, as in WITHIN 1 HOUR." : null,
            _ when join.Within is not null => "WITHIN applies only to stream-stream joins. Remove it.",
            _ when Right.Keys.Length > 1 => $"{Right.Source.Name} has several key columns, so it cannot be joined. Use one STRUCT key.",
            _ when !isRightKey => $"The join must be on the primary key of the table, {Right.Alias}.{Right.Keys[0].Name}.",
            SqlJoinMethod.StreamTable when keepsRight => "A stream-table join must be an inner or left join.",
            SqlJoinMethod.ForeignKey when keepsRight && scope.SyntheticKey is { Name: var key } =>
                $"The key of the preceding join is {key}. Join on {key}, or use an inner or left join.",
            SqlJoinMethod.ForeignKey when keepsRight => "A foreign-key join must be an inner or left join.",
            _ => null,
        };
        return problem is null ? method : throw new SqlException(problem, join.Span);
    }

    private void CheckPartitions(SqlJoinMethod method)
    {
        var (left, right) = (partitionCounts[0], partitionCounts[RightIndex]);
        if (left != right && method != SqlJoinMethod.ForeignKey)
        {
            throw new SqlException(
                $"A join requires equal partition counts, but {first.Name} has {left} and {Right.Source.Name} has {right}. "
                + $"Copy {Right.Source.Name} with CREATE {Right.Source.Kind} ... WITH (PARTITIONS={left}) AS SELECT, and join the copy.",
                Right.Span);
        }
    }

    /// <summary>Chooses the key encoding that leaves the most data in place. The right side, often a table, has priority.</summary>
    private (int? KeyInput, bool MovesLeft, bool MovesRight) Align(JoinClause join, bool isLeftKey, bool isRightKey)
    {
        var right = Right.Source;
        var matchesRight = isLeftKey && keyInput is { } input
            && scope.Sources[input].Source.KeyFormat with { UnwrapsPrimitives = right.KeyFormat.UnwrapsPrimitives } == right.KeyFormat;
        if (first.Window is not null || right.Window is not null)
        {
            if (first.Window is null || right.Window is null || (first.Window.SizeMs is null) != (right.Window.SizeMs is null))
            {
                throw new SqlException("Both sources must have session windows, time windows or no windows.", join.Span);
            }

            return matchesRight && isRightKey
                ? (keyInput, false, false)
                : throw new SqlException("A windowed source cannot be repartitioned. Join on keys of the same format.", join.On.Span);
        }

        if (isRightKey && !right.KeyFormat.UsesRegistry)
        {
            return (RightIndex, !matchesRight, false);
        }

        return isLeftKey && IsRoutable ? (keyInput, false, true) : (null, true, true);
    }

    /// <summary>Sets the key of the result, and returns the slot of a synthetic key if no candidate is a column.</summary>
    private int? Rekey(SqlExpression[] candidates, SqlType type)
    {
        SqlExpression[] columns = [.. candidates.OfType<SqlColumnReference>().Distinct()];
        if (columns is not [])
        {
            Keys = [columns];
            scope.SyntheticKey = columns.Contains(scope.SyntheticKey) ? scope.SyntheticKey : null;
            return null;
        }

        var name = "ROWKEY";
        for (var i = 1; scope.CountSourcesWith(name) > 0; i++)
        {
            name = $"ROWKEY_{i}";
        }

        // The synthetic key of an earlier join is overwritten, and a plan has one type for each name.
        var slot = scope.Row.FindIndex(column => column.Source == SqlQueryScope.Computed && column.Name == name);
        if (slot >= 0 && scope.Row[slot].Type == type)
        {
            Keys = [[scope.SyntheticKey = new(SqlQueryScope.Computed, name)]];
            return slot;
        }

        Keys = [[scope.SyntheticKey = scope.AddField(slot < 0 ? name : $"{name}_{RightIndex}", type)]];
        return scope.Row.Count - 1;
    }
}
