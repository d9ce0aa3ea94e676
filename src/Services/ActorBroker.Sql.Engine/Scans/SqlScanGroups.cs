using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>The groups of a query that ends. A group's row has its keys, any window bounds, and then its aggregates.</summary>
internal sealed class SqlScanGroups
{
    private readonly Dictionary<object?[], SqlAccumulator[]> groups = new(SqlValueComparer.Instance);
    private readonly OrderedDictionary<SqlExpression, SqlCompiledAggregate> aggregates = [];
    private readonly List<SqlExpression> keyExpressions;
    private readonly SqlCompiledExpression[] keys;
    private readonly (long SizeMs, long AdvanceMs)? window;
    private readonly SqlScanScope scope;
    private readonly SqlQueryMemory memory;

    public SqlScanGroups(SelectStatement query, SqlScanScope scope, SqlQueryMemory memory)
    {
        (this.scope, this.memory) = (scope, memory);
        keyExpressions = [.. query.GroupBy.Select(scope.Canonicalize)];
        keys = [.. query.GroupBy.Select(key => scope.Compiler.Compile(key))];
        if (query.Window is not { } clause)
        {
            return;
        }

        if (clause.Kind == SqlWindowKind.Session)
        {
            throw new SqlException("A SESSION window requires EMIT CHANGES or EMIT FINAL.", clause.Span);
        }

        var (sizeMs, advanceMs) = ((long)clause.Size.TotalMilliseconds, (long)(clause.Advance ?? clause.Size).TotalMilliseconds);
        window = advanceMs > 0 && advanceMs <= sizeMs
            ? (sizeMs, advanceMs)
            : throw new SqlException("SIZE and ADVANCE BY must be positive, and ADVANCE BY cannot exceed SIZE.", clause.Span);
        if ((clause.Grace ?? clause.Retention) is not null)
        {
            throw new SqlException("A query without EMIT includes all late records. Remove GRACE PERIOD and RETENTION.", clause.Span);
        }

        // Add replaces the two copies of the time with each window's bounds.
        var time = scope.Compiler.Compile(new SqlColumnReference(null, "ROWTIME"));
        keys = [.. keys, time, time];
        keyExpressions.AddRange(new SqlColumnReference(null, "WINDOWSTART"), new SqlColumnReference(null, "WINDOWEND"));
    }

    public SqlSlot? Resolve(SqlExpression node)
    {
        var canonical = scope.Canonicalize(node is SqlColumnReference qualified ? qualified with { Qualifier = null } : node);
        if (node is not SqlLiteral && keyExpressions.IndexOf(canonical) is >= 0 and var key)
        {
            return new(key, keys[key].Type);
        }

        if (SqlSelectList.IsAggregate(node, scope.Functions))
        {
            aggregates.TryAdd(canonical, scope.Compiler.CompileAggregate((SqlCall)node), out var index);
            return new(keys.Length + index, aggregates[canonical].Type);
        }

        if (node is SqlColumnReference column)
        {
            // An unknown column has a more useful error.
            scope.Compiler.Compile(column);
            throw new SqlException($"{column.Name} must be in GROUP BY or inside an aggregate function.", node.Span);
        }

        return null;
    }

    public void Add(object?[] row, Action<SqlValueException> onError)
    {
        var key = memory.Evaluate(keys, row, onError);
        if (window is not var (sizeMs, advanceMs))
        {
            Accumulate(key, row, onError);
            return;
        }

        var timeMs = (long)key[^1]!;
        for (var startMs = timeMs - (timeMs % advanceMs); timeMs >= 0 && startMs >= 0 && startMs > timeMs - sizeMs; startMs -= advanceMs)
        {
            Accumulate([.. key[..^2], startMs, startMs + Math.Min(sizeMs, long.MaxValue - startMs)], row, onError);
        }
    }

    public IEnumerable<object?[]> Finish(Action<SqlValueException> onError)
    {
        // Without GROUP BY, there is one row even if the input is empty.
        if (keys.Length == 0)
        {
            GroupOf([]);
        }

        return groups.Select(object?[] (group) => [.. group.Key, .. group.Value.Select(ResultOf)]);

        object? ResultOf(SqlAccumulator accumulator)
        {
            try
            {
                return accumulator.Result();
            }
            catch (SqlValueException error)
            {
                onError(error);
                return null;
            }
        }
    }

    private void Accumulate(object?[] key, object?[] row, Action<SqlValueException> onError)
    {
        foreach (var accumulator in GroupOf(key))
        {
            var before = accumulator.Size;
            accumulator.Add(row, onError);
            memory.Resize(accumulator.Size - before);
        }
    }

    private SqlAccumulator[] GroupOf(object?[] key)
    {
        if (!groups.TryGetValue(key, out var group))
        {
            groups[key] = group = [.. aggregates.Values.Select(static aggregate => aggregate.CreateAccumulator())];
            memory.Hold(key);
            memory.Resize(group.Sum(static accumulator => SqlQueryMemory.EntryBytes + accumulator.Size));
        }

        return group;
    }
}
