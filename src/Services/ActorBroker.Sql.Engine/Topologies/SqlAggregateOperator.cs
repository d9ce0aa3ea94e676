using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Types;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>Adds a plan's GROUP BY and HAVING to a topology. The stored value has one state for each aggregate call.</summary>
internal sealed class SqlAggregateOperator
{
    private readonly SqlAggregateStep step;
    private readonly SqlPlanCompiler compiler;
    private readonly bool readsTable;
    private readonly int[] argumentSlots;
    private readonly SqlCompiledAggregate[] calls;
    private readonly Func<object?[], object?[]> keysOf;
    private readonly Func<object?[], object?>? having;
    private readonly Action<Exception>? onError;
    private readonly Materialized<object?[]> store;

    public SqlAggregateOperator(SqlQueryPlan plan, SqlPlanCompiler compiler, SqlTopologyOptions options)
    {
        this.compiler = compiler;
        (step, readsTable, onError) = (plan.Aggregation!, plan.Inputs[0].Source.IsTable, options.OnError);
        argumentSlots = [.. step.Arguments.Select(field => plan.Row.ToList().IndexOf(field))];
        calls = [.. step.Calls.Zip(step.Row.Skip(step.Keys.Count), new SqlPlanCompiler(plan, step.Arguments, options).Aggregate)];
        keysOf = compiler.Values(step.Keys, step.Row);
        having = step.Having is null ? null : new SqlPlanCompiler(plan, step.Row, options).Value(step.Having);
        store = new(Name: plan.Store) { ValueSerde = SqlRowSerde.Instance };
    }

    public KStream<SqlKey, object?[]> Build(KStream<SqlKey, object?[]> rows)
    {
        if (readsTable)
        {
            return Results(GroupTable(rows).Aggregate(Create, Add, Subtract, store), static key => key);
        }

        var groups = (step.Repartitions
                ? rows.Process(() => new Grouper(this)).WithSerdes(SqlKeySerdes.Internal(), SqlRowSerde.Instance)
                : rows.ProcessValues(() => new Grouper(this)))
            .GroupByKey(step.Name);
        return step.Window is { } window
            ? Results(AggregateWindows(groups, window), Flatten).SelectKey(static (key, _) => Flatten(key))
            : Results(groups.Aggregate(Create, Add, store), static key => key);
    }

    /// <summary>Returns the row of a group, or null if HAVING excludes it.</summary>
    public object?[]? Finish(SqlKey key, object?[] states)
    {
        var row = new object?[step.Row.Count];
        key.Values.CopyTo(row, 0);
        for (var i = 0; i < calls.Length; i++)
        {
            row[key.Values.Length + i] = calls[i].Result(states[i], onError);
        }

        if (step.Window is not null)
        {
            (row[^2], row[^1]) = (key.StartMs, key.EndMs);
        }

        return having is null || having(row) is true ? row : null;
    }

    private static SqlKey Flatten(Windowed<SqlKey> key) => new(key.Key.Values, key.StartMs, key.EndMs);

    private KStream<TKey, object?[]> Results<TKey>(KTable<TKey, object?[]> table, Func<TKey, SqlKey> keyOf)
    {
        // A table filter drops the tombstones of groups that did not match before either.
        var rows = table.SelectValues((key, states) => Finish(keyOf(key), states));
        return (having is null ? rows : rows.Where(static (_, _) => true)).Changelog();
    }

    private GroupedTable<SqlKey, object?[]> GroupTable(KStream<SqlKey, object?[]> rows) => rows
        .SelectValues(object?[] (_, row) => GroupOf(row) is { } group ? [.. group.Values, .. ArgumentsOf(row)] : null!)
        .StoredAs($"{step.Name}-input")
        .GroupBy<SqlKey, object?[]>(
            (_, row) => (new(row[..step.Keys.Count]), row[step.Keys.Count..]), step.Name, SqlKeySerdes.Internal(), SqlRowSerde.Instance);

    private KTable<Windowed<SqlKey>, object?[]> AggregateWindows(GroupedStream<SqlKey, object?[]> groups, SqlWindowStep window)
    {
        var (size, grace) = (TimeSpan.FromMilliseconds(window.SizeMs), TimeSpan.FromMilliseconds(window.GraceMs));
        var retained = store with { Retention = TimeSpan.FromMilliseconds(window.RetentionMs) };
        if (window.Kind == SqlKeyWindowKind.Session)
        {
            var sessions = groups.WindowedBy(SessionWindows.Of(size, grace));
            return (window.EmitsFinal ? sessions.EmitOnClose() : sessions).Aggregate(Create, Add, Merge, retained);
        }

        var windows = groups.WindowedBy(TimeWindows.Hopping(size, TimeSpan.FromMilliseconds(window.AdvanceMs), grace));
        return (window.EmitsFinal ? windows.EmitOnClose() : windows).Aggregate(Create, Add, retained);
    }

    private SqlKey? GroupOf(object?[]? row)
    {
        if (row is null)
        {
            return null;
        }

        var values = keysOf(row);
        if (Array.IndexOf(values, null) is >= 0 and var index)
        {
            onError?.Invoke(new SqlValueException($"The row was dropped because GROUP BY {step.Keys[index]} is NULL."));
            return null;
        }

        return new(values);
    }

    private object?[] ArgumentsOf(object?[] row)
    {
        var arguments = new object?[argumentSlots.Length];
        for (var i = 0; i < arguments.Length; i++)
        {
            arguments[i] = row[argumentSlots[i]];
        }

        return arguments;
    }

    private object?[] Create() => Array.ConvertAll(calls, static call => call.Create());

    private object?[] Add(SqlKey key, object?[] arguments, object?[] states)
    {
        var next = new object?[calls.Length];
        long size = 0;
        for (var i = 0; i < next.Length; i++)
        {
            next[i] = compiler.Measure(calls[i].Add(states[i], arguments, onError), ref size);
        }

        return next;
    }

    private object?[] Subtract(SqlKey key, object?[] arguments, object?[] states) =>
        [.. calls.Select((call, i) => call.Subtract(states[i], arguments, onError))];

    private object?[] Merge(SqlKey key, object?[] earlier, object?[] later) =>
        [.. calls.Select((call, i) => call.Merge(earlier[i], later[i]))];

    private sealed class Grouper(SqlAggregateOperator owner) : StreamProcessor<SqlKey, object?[], SqlKey, object?[]>
    {
        public override void Process(in StreamRecord<SqlKey, object?[]> record)
        {
            if (owner.GroupOf(record.Value) is { } group)
            {
                Forward(new(group, owner.ArgumentsOf(record.Value), record.TimestampMs, record.Headers));
            }
        }
    }
}
