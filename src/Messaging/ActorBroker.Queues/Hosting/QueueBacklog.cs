using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <inheritdoc cref="ILeaderLog.Read"/>
internal delegate ReadOnlyMemory<byte> BatchReader(long from, int maxBytes, out long next);

/// <summary>Feeds a queue's core from its log or its spill files, and reads the messages that are not in memory.</summary>
internal sealed class QueueBacklog(QueueDefinition queue, BatchReader read, QueueCore core)
{
    private const int CountBytes = 1 << 20;
    private const int ChunkBytes = 64 * 1024;
    private const int MaxLoadCount = 256;
    private const int MaxPeekChunks = 1024;

    /// <summary>The footprint of newly appended messages that is kept for consumers, to save reading them back.</summary>
    private const int MaxCachedBytes = 4 << 20;

    private readonly QueueWindow window = core.Window;
    private readonly int? delayLevel = DelayLevels.LevelOf(queue);

    /// <summary>Two chunks let requeued messages alternate with new ones.</summary>
    private LogChunk? recent;
    private LogChunk? earlier;

    public long CachedBytes => (recent?.Bytes ?? 0) + (earlier?.Bytes ?? 0);

    /// <summary>Counts one read of the records below an offset, and returns whether there were any.</summary>
    public bool Count(long limit)
    {
        var from = core.CountedEnd;
        if (from >= limit)
        {
            return false;
        }

        MessageDecoder.ForEach(read(from, CountBytes, out var next).Span, (in record) =>
        {
            if (record.Offset >= from && record.Offset < limit)
            {
                window.Count(record.Offset, record.Value.Bytes.Length, MessageDecoder.PriorityOf(record));
            }
        });
        window.CountTo(Math.Min(next, limit));
        return next > from;
    }

    /// <summary>Takes messages that this queue has appended, unless other records must be counted first.</summary>
    public void Add(List<QueueMessage> messages, long baseOffset, long nowMs)
    {
        if (baseOffset != core.CountedEnd)
        {
            return;
        }

        foreach (var message in messages)
        {
            var facts = MessageFacts.Of(message, core.CountedEnd, nowMs);
            var level = window.LevelOf(facts.Priority);
            var isNext = level.TailCount == 0 && window.MayAdvance(level);
            var isCached = core.ConsumerCount > 0 && window.MemoryBytes < MaxCachedBytes
                && core.ReadyCount - window.TailCount < MaxCachedBytes / QueueMessage.OverheadBytes;
            window.Count(facts.Offset, facts.Size, facts.Priority);
            if (isNext && (isCached || level.First is null))
            {
                window.Load(WithDelay(facts, message), isCached ? message : null);
            }
        }
    }

    /// <summary>Creates entries for some messages of the tail that the core needs next.</summary>
    public void Load()
    {
        var level = window.NextToLoad!;
        if (level.Cursor >= core.CountedEnd)
        {
            throw new IOException($"the {queue.Name.AsQueue} has lost {level.TailCount} records below offset {core.CountedEnd}");
        }

        var (chunk, index) = Find(level.Cursor);
        for (var count = 0; index < chunk.Messages.Count; index++)
        {
            var (facts, message) = chunk.Messages[index];
            if (count == MaxLoadCount)
            {
                return;
            }

            if (window.IsInTail(level, facts))
            {
                window.Load(WithDelay(facts, message), null);
                count++;
            }
        }

        level.Cursor = Math.Min(chunk.Next, core.CountedEnd);
    }

    public QueueMessage Read(long offset) =>
        Find(offset) is var (chunk, index) && index < chunk.Messages.Count && chunk.Messages[index].Facts.Offset == offset
            ? chunk.Messages[index].Message
            : throw new IOException($"topic {queue.Topic} has lost the record at offset {offset}");

    /// <summary>Returns the first messages of a level's tail.</summary>
    public IEnumerable<(long Offset, QueueMessage Message)> ReadTail(PriorityLevel level)
    {
        var from = window.LoadedEndOf(level);
        var remaining = level.TailCount;
        for (var chunks = 0; remaining > 0 && from < core.CountedEnd && chunks < MaxPeekChunks; chunks++)
        {
            var (chunk, index) = Find(from);
            foreach (var (facts, message) in chunk.Messages.Skip(index).Where(one => window.IsInTail(level, one.Facts)))
            {
                remaining--;
                yield return (facts.Offset, message);
            }

            from = chunk.Next;
        }
    }

    public void TrimExcess() => (recent, earlier) = (null, null);

    private MessageFacts WithDelay(MessageFacts facts, QueueMessage message) => delayLevel is { } level
        ? facts with { TtlMs = (message.Schedule is { } schedule ? DelayLevels.LeavesAt(schedule, level) : 0) - facts.EnqueuedMs }
        : facts;

    /// <summary>Returns the chunk that covers an offset, and the index of its first message at or after the offset.</summary>
    private (LogChunk Chunk, int Index) Find(long offset)
    {
        if (recent?.Covers(offset) != true)
        {
            (recent, earlier) = (earlier?.Covers(offset) == true ? earlier : ReadChunk(offset), recent);
        }

        var messages = recent.Messages;
        var (low, high) = (0, (int)Math.Min(offset - recent.From, messages.Count));

        // Without gaps, the first probe finds it.
        for (var probe = high - 1; low < high; probe = (low + high) >>> 1)
        {
            (low, high) = messages[probe].Facts.Offset < offset ? (probe + 1, high) : (low, probe);
        }

        return (recent, low);
    }

    private LogChunk ReadChunk(long from)
    {
        var messages = MessageDecoder.Decode(read(from, ChunkBytes, out var next).Span, from, queue.Name.Name);
        return next > from ? new(from, next, messages) : throw new IOException($"topic {queue.Topic} returned no records at offset {from}");
    }

    private sealed record LogChunk(long From, long Next, List<(MessageFacts Facts, QueueMessage Message)> Messages)
    {
        public long Bytes { get; } = Messages.Sum(static one => (long)one.Message.Footprint);

        public bool Covers(long offset) => offset >= From && offset < Next;
    }
}
