using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>Stores one side's records after they are joined, so that a self join pairs a record with itself once.</summary>
internal sealed class JoinWindowProcessor<TKey, TValue>(string storeName) : StreamProcessor<TKey, TValue, TKey, TValue>
{
    private WindowRows<TKey, TValue> rows = null!;

    public override void Initialize() => rows = new(Context.GetWindowStore<TKey, TValue>(storeName));

    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        Forward(record);
        if (record.HasKey)
        {
            rows.Put(new(record.Key, record.TimestampMs, record.TimestampMs), record.MaybeValue, record.TimestampMs);
        }
    }
}

/// <summary>What the sides of a stream-stream join have in common.</summary>
/// <param name="Unmatched">The store of unmatched records; null for an inner join.</param>
internal sealed record StreamJoinPlan<TKey>(string Name, JoinWindows Windows, Serde<TKey> Keys, StoreDefinition? Unmatched);

/// <summary>One side of a stream-stream join. The rule's left side is this side.</summary>
/// <param name="side">1 for the left side, 0 for the right side.</param>
internal sealed class StreamJoinProcessor<TKey, TValue, TOther, TResult>(
    StreamJoinPlan<TKey> plan, byte side, StoreDefinition<TKey, TValue> ownStore, string otherStore, JoinRule<TValue, TOther, TResult> rule)
    : StreamProcessor<TKey, TValue, TKey, TResult>
{
    private readonly byte otherSide = (byte)(1 - side);
    private IWindowStore<TKey, TOther> others = null!;
    private OperatorClock clock = null!;
    private UnmatchedRecords? unmatched;
    private Serde<TKey> keys = null!;
    private Serde<TValue> values = null!;

    public override void Initialize()
    {
        others = Context.GetWindowStore<TKey, TOther>(otherStore);
        clock = Context.Host.Share(plan.Name, () => new OperatorClock(Context.Host, plan.Name, 0));
        if (plan.Unmatched is { } store)
        {
            keys = plan.Keys.ForState().ForTopic(store.Changelog.Resolve(Context.ApplicationId), isKey: true);
            values = ownStore.ValueSerde.ForTopic(ownStore.Changelog.Resolve(Context.ApplicationId), isKey: false);
            unmatched = Context.Host.Share(store.Name, () => new UnmatchedRecords(Context, store.Name, plan.Windows));
            unmatched.Emitters[side] = EmitUnmatched;
        }
    }

    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        clock.Advance(record.TimestampMs);
        if (!record.HasValue || (!record.HasKey && !rule.KeepsLeft))
        {
            Context.Host.RecordDropped(Context.Name, record.HasValue ? DropReason.NullKey : DropReason.NullValue);
            return;
        }

        if ((record.HasKey && JoinMatches(record)) || !rule.KeepsLeft)
        {
            return;
        }

        if (!record.HasKey || plan.Windows.EmitsEagerly || record.TimestampMs < clock.NowMs - plan.Windows.AheadMs(side))
        {
            Forward(record.WithValue(rule.Join(record.MaybeValue, default)));
        }
        else
        {
            unmatched!.Add(side, record.TimestampMs, keys.Serialize(record.Key), values.Serialize(record.Value), record.Headers);
        }
    }

    internal override void AdvanceTime(long timeMs)
    {
        clock.Advance(timeMs);
        unmatched?.EmitDue(clock.NowMs);
    }

    internal override void PrepareCommit()
    {
        if (unmatched is not null)
        {
            clock.Save();
            unmatched.Save();
        }
    }

    private bool JoinMatches(in StreamRecord<TKey, TValue> record)
    {
        var time = record.TimestampMs;
        if (time == clock.NowMs && unmatched?.IsScanDue(side, time) == true)
        {
            unmatched.EmitDue(time);
        }

        var (from, to) = (Math.Max(0, time - plan.Windows.AheadMs(otherSide)), Milliseconds.Add(time, plan.Windows.AheadMs(side)));
        var isMatched = false;
        byte[]? key = null;
        foreach (var (window, other, _) in others.Fetch(record.Key, from, to))
        {
            isMatched = true;
            unmatched?.Remove(otherSide, window.StartMs, key ??= keys.Serialize(record.Key));
            Forward(new(record.Key, rule.Join(record.MaybeValue, new(other)), Math.Max(time, window.StartMs), record.Headers));
        }

        return isMatched;
    }

    // A failure is handled here, so that skipping this record does not also skip the record that advanced the clock.
    private void EmitUnmatched(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timestampMs, RecordHeader[]? headers)
    {
        try
        {
            Forward(new(keys.Deserialize(key), rule.Join(new(values.Deserialize(value)), default), timestampMs, headers));
        }
        catch (Exception error) when (Context.Host.IsProcessingError(error))
        {
            Context.Host.HandleProcessingError(Context.Name, error);
        }
    }
}
