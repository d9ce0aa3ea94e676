using ActorBroker.Model.Services;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Applies a Service Bus entity's log to its store, and reads the messages that are not in memory.</summary>
internal sealed class EntityLog(QueueDefinition queue, ILeaderLog log, BusStore store)
{
    private const int ApplyBytes = 256 * 1024;

    /// <summary>The number of records that are decoded together. A producer's batch can have many more.</summary>
    private const int MaxCount = 4096;

    private readonly long takeoverEnd = log.EndOffset;
    private readonly RecordReader bodies = new(log);

    /// <summary>Gets the next offset of the tail to apply.</summary>
    public long Position => store.Ledger.End;

    /// <summary>Gets whether the store has the last records of earlier leaders, without which it cannot serve.</summary>
    public bool HasTail => Position >= takeoverEnd;

    public bool IsBehind => Position < log.StableOffset;

    /// <summary>Gets whether records before the tail remain to be read.</summary>
    public bool IsLoading => !store.Ledger.IsLoaded || !store.KnowsIds;

    /// <summary>Applies one read of the tail.</summary>
    public void Advance() => store.Ledger.SkipTo(Visit(Position, long.MaxValue, store.Apply), isBacklog: false);

    /// <summary>Applies one read of the backlog, and one of the records whose ids are still needed.</summary>
    public void Load()
    {
        var end = store.Ledger.TailStart;
        if (!store.Ledger.IsLoaded)
        {
            var from = store.Progress.FinishedRanges.Aggregate(
                store.Ledger.BacklogPosition, static (next, range) => range.First <= next ? Math.Max(next, range.Last + 1) : next);
            store.PassBacklog(Visit(from, end, store.ApplyBacklog));
        }

        if (!store.KnowsIds)
        {
            // The previous leader's last trim can arrive late.
            store.IdsPosition = Visit(Math.Max(store.IdsPosition, log.StartOffset), end, store.Remember);
        }
    }

    /// <summary>Applies records that this leader has appended, unless others must be read first.</summary>
    public void Add(List<QueueMessage> records, long baseOffset, long timestampMs)
    {
        if (baseOffset == Position && baseOffset + records.Count <= log.StableOffset)
        {
            records.ForEach(record => store.Apply(Position, timestampMs, record));
        }
    }

    public QueueMessage Read(BusEntry entry) => store.Messages.Find(entry) ?? Normalize(
        bodies.Read(entry.Offset) ?? throw new IOException($"topic {queue.Topic} has lost the record at offset {entry.Offset}"));

    public void EndTurn() => bodies.EndTurn();

    /// <summary>Passes the offset, the time and the message of some records to an action, and returns the next offset.</summary>
    private long Visit(long from, long end, Action<long, long, QueueMessage> apply)
    {
        if (from >= end)
        {
            return end;
        }

        var records = MessageDecoder.Decode(log.Read(from, ApplyBytes, out var next).Span, from, "", MaxCount);
        next = records.Count == MaxCount ? records[^1].Facts.Offset + 1 : next;
        foreach (var (facts, message) in records.TakeWhile(one => one.Facts.Offset < end))
        {
            apply(facts.Offset, facts.EnqueuedMs, Normalize(message));
        }

        return next > from ? Math.Min(next, end) : throw new IOException($"topic {queue.Topic} returned no records at offset {from}");
    }

    /// <summary>The key of a Kafka producer's record is its session id.</summary>
    private QueueMessage Normalize(QueueMessage message)
    {
        message = BusRecords.Verify(message, store.Settings.Secret);
        return store.Settings.RequiresSession && message is { Note: null, Properties.GroupId: null, RoutingKey: not "" }
            ? message with { Properties = message.Properties with { GroupId = message.RoutingKey } }
            : message;
    }
}
