using System.Buffers;

namespace ActorBroker.Streams;

/// <summary>A join's function, and the sides that produce a result without a match.</summary>
internal sealed record JoinRule<TLeft, TRight, TResult>(Func<Maybe<TLeft>, Maybe<TRight>, TResult?> Join, bool KeepsLeft, bool KeepsRight)
{
    public JoinRule<TRight, TLeft, TResult> Mirror() => new((right, left) => Join(left, right), KeepsRight, KeepsLeft);

    /// <summary>Returns the joined row of two tables, if there is one.</summary>
    public Maybe<TResult> Combine(Maybe<TLeft> left, Maybe<TRight> right) =>
        (left.HasValue ? right.HasValue || KeepsLeft : right.HasValue && KeepsRight) ? new(Join(left, right)) : default;
}

/// <summary>Joins a stream with a table or a global table.</summary>
internal class LookupJoinProcessor<TKey, TValue, TTableKey, TRow, TResult>(
    Func<ProcessorContext, RowLookup<TTableKey, TRow>> openLookup,
    RecordSelector<TKey, TValue, Maybe<TTableKey>> selectKey,
    JoinRule<TValue, TRow, TResult> rule) : StreamProcessor<TKey, TValue, TKey, TResult>
{
    private RowLookup<TTableKey, TRow> lookup = null!;

    public override void Initialize() => lookup = openLookup(Context);

    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        var key = record.HasValue ? selectKey(record) : default;
        if (!record.HasValue || (!key.HasValue && !rule.KeepsLeft))
        {
            Context.Host.RecordDropped(Context.Name, record.HasValue ? DropReason.NullKey : DropReason.NullValue);
            return;
        }

        var row = key.HasValue ? lookup(key.Value, record.TimestampMs) : default;
        if (row.Exists || rule.KeepsLeft)
        {
            Forward(record.WithValue(rule.Join(record.MaybeValue, row.Value)));
        }
    }
}

/// <summary>Delays a stream's records for a grace period, so that late versions of the table can arrive first.</summary>
internal sealed class GraceJoinProcessor<TKey, TValue, TRow, TResult>(
    TablePlan<TKey, TRow> table,
    JoinRule<TValue, TRow, TResult> rule,
    StoreDefinition store,
    long graceMs,
    Serde<TKey> keys,
    Serde<TValue> values)
    : LookupJoinProcessor<TKey, TValue, TKey, TRow, TResult>(table.OpenLookup, static (in record) => record.MaybeKey, rule)
{
    /// <summary>A buffer key has a zero byte and the timestamp before the record's key, and a sequence number after it.</summary>
    private const int PrefixLength = 9;

    private readonly ArrayBufferWriter<byte> scratch = new();
    private IKeyValueStore<byte[], DeferredRecord> buffer = null!;
    private HeldOrigins origins = null!;
    private OperatorClock clock = null!;
    private int sequence;

    /// <summary>A lower bound of the buffered timestamps.</summary>
    private long oldestMs;

    public override void Initialize()
    {
        base.Initialize();
        var topic = store.Changelog.Resolve(Context.ApplicationId);
        (keys, values) = (keys.ForState().ForTopic(topic, isKey: true), values.ForState().ForTopic(topic, isKey: false));
        buffer = Context.GetKeyValueStore<byte[], DeferredRecord>(store.Name);
        origins = HeldOrigins.Of(Context.Host, store.Name);
        clock = new OperatorClock(Context.Host, Context.Name, graceMs);
        sequence = buffer.All().Select(static entry => StreamSerdes.Int32.Deserialize(entry.Key.AsSpan(^4))).DefaultIfEmpty().Max();
    }

    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        if (!record.HasKey || !record.HasValue || record.TimestampMs < clock.CloseTimeMs)
        {
            base.Process(record);
            return;
        }

        StartKey(record.TimestampMs);
        keys.Serialize(record.Key, scratch);
        scratch.PutInt32(sequence = (sequence + 1) & int.MaxValue);
        var key = scratch.WrittenSpan.ToArray();
        buffer.Put(key, new(record.TimestampMs, Context.Offset, Context.Topic, Context.Partition, record.Headers)
        {
            New = values.Serialize(record.Value),
        });
        origins.Hold(key, []);
        oldestMs = Math.Min(oldestMs, record.TimestampMs);
        AdvanceTime(record.TimestampMs);
    }

    internal override void PrepareCommit() => clock.Save();

    internal override void AdvanceTime(long timeMs)
    {
        clock.Advance(timeMs);
        if (oldestMs > clock.CloseTimeMs)
        {
            return;
        }

        StartKey(oldestMs);
        foreach (var (key, entry, _) in buffer.Range(scratch.WrittenSpan.ToArray(), [1]))
        {
            oldestMs = entry.TimestampMs;
            if (oldestMs > clock.CloseTimeMs)
            {
                return;
            }

            buffer.Delete(key);
            using var scope = Context.Host.Resume(origins.Take(key).Input ?? entry.AsInput(key.AsMemory(PrefixLength..^4)));
            try
            {
                base.Process(new(keys.Deserialize(key.AsSpan(PrefixLength..^4)), values.Deserialize(entry.New), oldestMs, entry.Headers));
            }
            catch (Exception error) when (Context.Host.IsProcessingError(error))
            {
                Context.Host.HandleProcessingError(Context.Name, error);
            }
        }

        oldestMs = long.MaxValue;
    }

    private void StartKey(long timestampMs)
    {
        scratch.ResetWrittenCount();
        scratch.PutByte(0);
        scratch.PutInt64(timestampMs);
    }
}

/// <summary>One side of a table-table join. The rule's left side is this side.</summary>
/// <param name="isSelfJoin">Whether one input changes both sides, so that a missing row may have just been deleted.</param>
internal sealed class TableJoinProcessor<TKey, TValue, TOther, TResult>(
    TablePlan<TKey, TOther> other, TablePlan result, JoinRule<TValue, TOther, TResult> rule, bool isSelfJoin)
    : StreamProcessor<TKey, TableChange<TValue>, TKey, TableChange<TResult>>
{
    private RowLookup<TKey, TOther> lookup = null!;

    public override void Initialize() => lookup = other.OpenLookup(Context);

    public override void Process(in StreamRecord<TKey, TableChange<TValue>> record)
    {
        var change = record.Value;
        if (change.IsSuperseded)
        {
            Context.Host.RecordDropped(Context.Name, DropReason.Superseded);
            return;
        }

        var row = lookup(record.Key);
        if (row.Exists || (rule.KeepsLeft && change.New.HasValue) || ((rule.KeepsLeft || isSelfJoin) && change.Old.HasValue))
        {
            var old = result.SendsOldValues && result.Store is null ? rule.Combine(change.Old, row.Value) : default;
            var joined = new TableChange<TResult>(rule.Combine(change.New, row.Value), old);
            Forward(new(record.Key, joined, Math.Max(record.TimestampMs, row.TimestampMs), record.Headers));
        }
    }
}
