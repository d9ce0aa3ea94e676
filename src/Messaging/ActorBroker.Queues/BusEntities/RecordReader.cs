using ActorBroker.Model.Services;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Reads an entity's records in any order. It decodes more of their neighbors while the reads stay close together.</summary>
internal sealed class RecordReader(ILeaderLog log)
{
    private const int ReadBytes = 32 * 1024;
    private const int MinCount = 4;
    private const int MaxCountInOrder = 1024;

    /// <summary>Covers a large batch, which would otherwise be read again for each of its schedules or sessions.</summary>
    private const int MaxCount = 32_768;

    /// <summary>Between turns, the reference is weak, so that many entities cannot fill the heap with their last reads.</summary>
    private readonly WeakReference<Dictionary<long, QueueMessage>> spare = new([]);

    private Dictionary<long, QueueMessage>? decoded;
    private long previousOffset = -1;
    private long previousReadEnd;
    private int count = MinCount;

    /// <summary>Returns null if the log has no record at the offset.</summary>
    public QueueMessage? Read(long offset)
    {
        if ((decoded is null && !spare.TryGetTarget(out decoded)) || !decoded.ContainsKey(offset))
        {
            decoded = Decode(offset);
            spare.SetTarget(decoded);
        }

        previousOffset = offset;
        return decoded.GetValueOrDefault(offset);
    }

    public void EndTurn() => decoded = null;

    private Dictionary<long, QueueMessage> Decode(long offset)
    {
        var batches = log.Read(offset, ReadBytes, out var end);
        var isInOrder = offset > previousOffset && offset <= previousOffset + MinCount;
        count = isInOrder ? Math.Min(4 * count, MaxCountInOrder)
            : end == previousReadEnd && decoded is not null ? Math.Min(4 * count, MaxCount)
            : MinCount;
        previousReadEnd = end;
        var from = isInOrder ? offset : Math.Min(offset - (count / 2), end - count);
        return MessageDecoder.Decode(batches.Span, from, "", count).ToDictionary(static one => one.Facts.Offset, static one => one.Message);
    }
}
