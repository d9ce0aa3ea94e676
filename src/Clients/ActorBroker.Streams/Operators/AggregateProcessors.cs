namespace ActorBroker.Streams;

/// <summary>Combines a value with an aggregate, which is missing for a key's first value.</summary>
internal delegate Maybe<TResult> AggregateStep<in TKey, TValue, TResult>(TKey key, Maybe<TValue> value, Maybe<TResult> aggregate);

/// <summary>Expresses count, reduce and aggregate in one form.</summary>
internal static class AggregateSteps
{
    public static AggregateStep<TKey, TValue, long> Count<TKey, TValue>(long increment = 1) =>
        (_, _, count) => new(count.Value + increment);

    public static AggregateStep<TKey, TValue, TValue> Reduce<TKey, TValue>(Func<TValue, TValue, TValue?> reducer)
    {
        ArgumentNullException.ThrowIfNull(reducer);
        return (_, value, aggregate) => aggregate.HasValue ? new(reducer(aggregate.Value, value.Value)) : value;
    }

    public static AggregateStep<TKey, TValue, TResult> Aggregate<TKey, TValue, TResult>(
        Func<TResult> seed, Func<TKey, TValue, TResult, TResult?> aggregator)
    {
        ArgumentNullException.ThrowIfNull(seed);
        ArgumentNullException.ThrowIfNull(aggregator);
        return (key, value, aggregate) => new(aggregator(key, value.Value, aggregate.HasValue ? aggregate.Value : seed()));
    }

    public static AggregateStep<TKey, TResult, TResult> Merge<TKey, TResult>(
        Func<TResult> seed, Func<TKey, TResult, TResult, TResult> merger)
    {
        ArgumentNullException.ThrowIfNull(merger);
        return Aggregate<TKey, TResult, TResult>(seed, (key, session, aggregate) => merger(key, aggregate, session));
    }
}

internal sealed class StreamAggregateProcessor<TKey, TValue, TResult>(
    TablePlan<TKey, TResult> plan, AggregateStep<TKey, TValue, TResult> add)
    : TableProcessor<TKey, TValue, TKey, TResult>(plan)
{
    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        if (!record.HasKey || !record.HasValue)
        {
            Context.Host.RecordDropped(Context.Name, record.HasKey ? DropReason.NullValue : DropReason.NullKey);
            return;
        }

        var (aggregate, timestampMs) = Rows!.Get(record.Key);
        Update(record.Key, new(add(record.Key, record.MaybeValue, aggregate)), Math.Max(record.TimestampMs, timestampMs), record.Headers);
    }
}

internal sealed class TableAggregateProcessor<TKey, TValue, TResult>(
    TablePlan<TKey, TResult> plan, AggregateStep<TKey, TValue, TResult> add, AggregateStep<TKey, TValue, TResult> subtract)
    : TableProcessor<TKey, TableChange<TValue>, TKey, TResult>(plan)
{
    public override void Process(in StreamRecord<TKey, TableChange<TValue>> record)
    {
        var (aggregate, timestampMs) = Rows!.Get(record.Key);
        if (record.Value.Old.HasValue && aggregate.HasValue)
        {
            aggregate = subtract(record.Key, record.Value.Old, aggregate);
        }

        if (record.Value.New.HasValue)
        {
            aggregate = add(record.Key, record.Value.New, aggregate);
        }

        Update(record.Key, new(aggregate), Math.Max(record.TimestampMs, timestampMs), record.Headers);
    }
}
