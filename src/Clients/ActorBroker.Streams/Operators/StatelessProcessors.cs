namespace ActorBroker.Streams;

internal sealed class PassThroughProcessor<TKey, TValue> : StreamProcessor<TKey, TValue, TKey, TValue>
{
    public override void Process(in StreamRecord<TKey, TValue> record) => Forward(record);
}

internal sealed class FilterProcessor<TKey, TValue>(Func<TKey, TValue, bool> predicate) : StreamProcessor<TKey, TValue, TKey, TValue>
{
    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        if (predicate(record.Key, record.Value))
        {
            Forward(record);
        }
    }
}

internal sealed class NullKeyFilterProcessor<TKey, TValue>(bool keepNullKeys) : StreamProcessor<TKey, TValue, TKey, TValue>
{
    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        if (record.HasKey || keepNullKeys)
        {
            Forward(record);
        }
        else
        {
            Context.Host.LogDrop(Context.Name, DropReason.NullKey);
        }
    }
}

internal delegate TResult RecordSelector<TKey, TValue, out TResult>(in StreamRecord<TKey, TValue> record);

internal sealed class MapProcessor<TKey, TValue, TKeyOut, TValueOut>(RecordSelector<TKey, TValue, StreamRecord<TKeyOut, TValueOut>> map)
    : StreamProcessor<TKey, TValue, TKeyOut, TValueOut>
{
    public override void Process(in StreamRecord<TKey, TValue> record) => Forward(map(record));
}

internal sealed class FlatMapProcessor<TKey, TValue, TItem, TKeyOut, TValueOut>(
    Func<TKey, TValue, IEnumerable<TItem>> expand, Func<StreamRecord<TKey, TValue>, TItem, StreamRecord<TKeyOut, TValueOut>> toRecord)
    : StreamProcessor<TKey, TValue, TKeyOut, TValueOut>
{
    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        foreach (var item in expand(record.Key, record.Value))
        {
            Forward(toRecord(record, item));
        }
    }
}

internal sealed class BranchProcessor<TKey, TValue>(List<(Func<TKey, TValue, bool> Predicate, string Child)> branches)
    : StreamProcessor<TKey, TValue, TKey, TValue>
{
    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        foreach (var (predicate, child) in branches)
        {
            if (predicate(record.Key, record.Value))
            {
                Forward(record, child);
                return;
            }
        }
    }
}
