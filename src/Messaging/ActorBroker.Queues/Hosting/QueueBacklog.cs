using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>Feeds a durable queue's core from its log, and reads the messages that are not in memory.</summary>
internal sealed class QueueBacklog(QueueDefinition queue, ILeaderLog log, QueueCore core, QueueProgress progress)
{
    private const int CountBytes = 1 << 20;
    private const int ChunkBytes = 64 * 1024;
    private const int MaxLoadCount = 256;

    /// <summary>The footprint of newly appended messages that is kept for consumers, to save reading them back.</summary>
    private const int MaxCachedBytes = 4 << 20;

    private readonly int? delayLevel = DelayLevels.LevelOf(queue);

    /// <summary>Two chunks let requeued messages alternate with new ones.</summary>
    private LogChunk? recent;
    private LogChunk? earlier;

    public bool IsBehind => core.CountedEnd < log.StableOffset;

    /// <summary>Counts one read of the records below an offset, and returns whether there were any.</summary>
    public bool Count(long limit)
    {
        var from = core.CountedEnd;
        if (from >= limit)
        {
            return false;
        }

        MessageDecoder.ForEach(log.Read(from, CountBytes, out var next).Span, (in record) =>
        {
            if (record.Offset >= from && record.Offset < limit)
            {
                core.Count(record.Offset, record.Value.Bytes.Length, MessageDecoder.PriorityOf(record));
            }
        });
        core.CountTo(Math.Min(next, limit));
        return next > from;
    }

    /// <summary>Takes messages that this queue has appended, unless other records must be counted first.</summary>
    public void Add(List<QueueMessage> messages, long baseOffset, long nowMs)
    {
        if (baseOffset != core.CountedEnd || baseOffset + messages.Count > log.StableOffset)
        {
            return;
        }

        foreach (var message in messages)
        {
            var facts = MessageFacts.Of(message, core.CountedEnd, nowMs);
            var isNext = core.LoadedEnd == core.CountedEnd && core.ConsumerCount > 0 && core.MemoryBytes < MaxCachedBytes
                && core.ReadyCount < MaxCachedBytes / QueueMessage.OverheadBytes;
            core.Count(facts.Offset, facts.Size, facts.Priority);
            if (isNext)
            {
                core.Load(facts, message);
            }
        }
    }

    /// <summary>Moves some messages from the tail into the window.</summary>
    public void Load()
    {
        var (chunk, index) = Find(core.LoadedEnd);
        for (var end = index + MaxLoadCount; index < chunk.Messages.Count; index++)
        {
            var (facts, message) = chunk.Messages[index];
            if (index == end || facts.Offset >= core.CountedEnd)
            {
                core.LoadTo(Math.Min(facts.Offset, core.CountedEnd));
                return;
            }

            long? leavesMs = delayLevel is not { } level ? null
                : message.Schedule is { } schedule ? DelayLevels.LeavesAt(schedule, level)
                : 0;
            core.Load(leavesMs is null ? facts : facts with { TtlMs = leavesMs - facts.EnqueuedMs }, null);
        }

        core.LoadTo(Math.Min(chunk.Next, core.CountedEnd));
    }

    public QueueMessage Read(long offset) =>
        Find(offset) is var (chunk, index) && index < chunk.Messages.Count && chunk.Messages[index].Facts.Offset == offset
            ? chunk.Messages[index].Message
            : throw new IOException($"topic {queue.Topic} has lost the record at offset {offset}");

    /// <summary>Returns the ready messages that follow the window.</summary>
    public IEnumerable<(long Offset, QueueMessage Message)> ReadTail()
    {
        for (var from = core.LoadedEnd; from < core.CountedEnd;)
        {
            var (chunk, index) = Find(from);
            foreach (var (facts, message) in chunk.Messages.Skip(index).Where(one => one.Facts.Offset < core.CountedEnd))
            {
                if (!progress.IsFinished(facts.Offset))
                {
                    yield return (facts.Offset, message);
                }
            }

            from = chunk.Next;
        }
    }

    public void TrimExcess() => (recent, earlier) = (null, null);

    /// <summary>Returns the chunk that covers an offset, and the index of its first message at or after the offset.</summary>
    private (LogChunk Chunk, int Index) Find(long offset)
    {
        if (recent?.Covers(offset) != true)
        {
            (recent, earlier) = (earlier?.Covers(offset) == true ? earlier : ReadChunk(offset), recent);
        }

        var messages = recent.Messages;
        var index = (int)Math.Min(offset - recent.From, messages.Count);
        while (index > 0 && messages[index - 1].Facts.Offset >= offset)
        {
            index--;
        }

        return (recent, index);
    }

    private LogChunk ReadChunk(long from)
    {
        var messages = MessageDecoder.Decode(log.Read(from, ChunkBytes, out var next).Span, from, queue.Name.Name);
        return next > from ? new(from, next, messages) : throw new IOException($"topic {queue.Topic} returned no records at offset {from}");
    }

    private sealed record LogChunk(long From, long Next, List<(MessageFacts Facts, QueueMessage Message)> Messages)
    {
        public bool Covers(long offset) => offset >= From && offset < Next;
    }
}
