using ActorBroker.Model.Services;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Applies a Service Bus entity's log to its store, and reads the messages that are not in memory.</summary>
internal sealed class EntityLog(QueueDefinition queue, ILeaderLog log, BusStore store)
{
    private const int ApplyBytes = 256 * 1024;
    private const int ChunkBytes = 32 * 1024;

    private readonly long takeoverEnd = log.EndOffset;
    private List<(MessageFacts Facts, QueueMessage Message)> chunk = [];

    /// <summary>Gets the next offset to apply. Finished records are read too, for their ids.</summary>
    public long Position { get; private set; } = log.StartOffset;

    /// <summary>Gets whether the store has everything that earlier leaders have written.</summary>
    public bool IsLoaded => Position >= takeoverEnd;

    public bool IsBehind => Position < log.StableOffset;

    /// <summary>Applies one read of the log.</summary>
    public void Advance()
    {
        var records = Decode(Position, ApplyBytes, out var next);
        foreach (var (facts, message) in records)
        {
            store.Apply(facts.Offset, facts.EnqueuedMs, Normalize(message));
        }

        store.Ledger.SkipTo(Position = next);
    }

    /// <summary>Applies records that this leader has appended, unless others must be read first.</summary>
    public void Add(List<QueueMessage> records, long baseOffset, long timestampMs)
    {
        if (baseOffset == Position && baseOffset + records.Count <= log.StableOffset)
        {
            records.ForEach(record => store.Apply(Position++, timestampMs, record));
        }
    }

    public QueueMessage Read(BusEntry entry)
    {
        if (entry.Message is { } cached)
        {
            return cached;
        }

        if (Find(entry.Offset) is null)
        {
            chunk = Decode(entry.Offset, ChunkBytes, out _);
        }

        return Normalize(Find(entry.Offset) ?? throw new IOException($"topic {queue.Topic} has lost the record at offset {entry.Offset}"));
    }

    public void TrimExcess() => chunk = [];

    private QueueMessage? Find(long offset)
    {
        var index = chunk is [var first, ..] ? (int)Math.Clamp(offset - first.Facts.Offset, -1, chunk.Count - 1) : -1;
        while (index >= 0 && chunk[index].Facts.Offset > offset)
        {
            index--;
        }

        return index >= 0 && chunk[index].Facts.Offset == offset ? chunk[index].Message : null;
    }

    private List<(MessageFacts Facts, QueueMessage Message)> Decode(long from, int maxBytes, out long next)
    {
        var messages = MessageDecoder.Decode(log.Read(from, maxBytes, out next).Span, from, "");
        return next > from ? messages : throw new IOException($"topic {queue.Topic} returned no records at offset {from}");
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
