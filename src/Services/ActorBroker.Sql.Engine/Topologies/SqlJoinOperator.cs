using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>Adds one join of a plan to a topology. Tables come and go as their changelogs.</summary>
internal sealed class SqlJoinOperator(SqlQueryPlan plan, int index, SqlPlanCompiler compiler)
{
    private readonly SqlJoinStep step = plan.Joins[index];
    private readonly int rightOffset = plan.Inputs[index + 1].Offset;
    private readonly int rightWidth = plan.Inputs[index + 1].Source.RowFields.Count;

    public KStream<SqlKey, object?[]> Build(KStream<SqlKey, object?[]> left, KStream<SqlKey, object?[]> right)
    {
        var keys = step.KeyInput is { } input ? SqlKeySerdes.ForState(plan.Inputs[input].Source) : SqlKeySerdes.Internal();
        left = Prepare(left, step.Left, "left", step.Method == SqlJoinMethod.ForeignKey ? left.Keys : keys, plan.Inputs[0].Source.IsTable);
        right = Prepare(right, step.Right, "right", keys, plan.Inputs[index + 1].Source.IsTable);
        var rule = new JoinRule<object?[], object?[], object?[]>(Combine, step.Left.KeepsUnmatched, step.Right.KeepsUnmatched);
        KStream<SqlKey, object?[]> joined = step.Method switch
        {
            SqlJoinMethod.StreamStream => JoinStreams(left, right, rule),
            SqlJoinMethod.StreamTable => With(rule).StreamAndTable(left, Store(right, "right"), grace: null),
            SqlJoinMethod.TableTable => With(rule).Tables(Store(left, "left"), Store(right, "right"), store: null).Changelog(),
            _ => With(rule).ForeignKey(Store(left, "left"), Store(right, "right"), ForeignKey(), store: null).Changelog(),
        };
        return step.KeySlot is not { } slot ? joined : joined.Peek((key, row) => row?[slot] = key?[0]);
    }

    private KStream<SqlKey, object?[]> Prepare(
        KStream<SqlKey, object?[]> rows, SqlJoinSide side, string name, Serde<SqlKey> keys, bool isTable)
    {
        if (!isTable)
        {
            rows = rows.Where(static (_, row) => row is not null);
            if (side.Repartitions)
            {
                var key = compiler.Value(side.Key);
                rows = rows.SelectKey((_, row) => SqlKey.Of([key(row)])!);
            }
        }

        rows = rows.WithSerdes(keys, SqlRowSerde.Instance);
        return side.Repartitions ? rows.Repartition($"{step.Name}-{name}") : rows;
    }

    private KStream<SqlKey, object?[]> JoinStreams(
        KStream<SqlKey, object?[]> left, KStream<SqlKey, object?[]> right, JoinRule<object?[], object?[], object?[]> rule)
    {
        var within = step.Within!;
        var (before, after) = (TimeSpan.FromMilliseconds(within.BeforeMs), TimeSpan.FromMilliseconds(within.AfterMs));
        if (rule is { KeepsLeft: false, KeepsRight: true })
        {
            // Streams has no right join.
            (left, right, before, after, rule) = (right, left, after, before, rule.Mirror());
        }

        var grace = TimeSpan.FromMilliseconds(within.GraceMs);
        var windows = within.EmitsEagerly ? JoinWindows.Eager(before, after, grace) : JoinWindows.Between(before, after, grace);
        return With(rule).Streams(left, right, windows);
    }

    private Func<SqlKey, object?[], Maybe<SqlKey>> ForeignKey()
    {
        var key = compiler.Value(step.Left.Key);
        return (_, row) => new(SqlKey.Of([key(row)]));
    }

    private JoinBuilder<SqlKey, object?[], object?[], object?[]> With(JoinRule<object?[], object?[], object?[]> rule) =>
        new(rule, step.Name);

    private KTable<SqlKey, object?[]> Store(KStream<SqlKey, object?[]> rows, string side) => rows.StoredAs($"{step.Name}-{side}");

    private object?[] Combine(Maybe<object?[]> left, Maybe<object?[]> right)
    {
        var row = new object?[plan.Row.Count];
        left.Value?.CopyTo(row, 0);
        if (right.HasValue)
        {
            Array.Copy(right.Value, rightOffset, row, rightOffset, rightWidth);
        }

        return row;
    }
}
