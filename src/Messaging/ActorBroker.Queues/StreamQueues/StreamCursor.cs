using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.StreamQueues;

/// <summary>One consumer's position in a stream, and its credit.</summary>
internal sealed class StreamCursor
{
    private const int ChunkBytes = 64 * 1024;

    private readonly ILeaderLog log;
    private readonly string defaultKey;

    /// <summary>The messages that have been read, up to <see cref="readEnd"/>, and are waiting for credit.</summary>
    private Queue<(MessageFacts Facts, QueueMessage Message)> buffered = [];
    private long readEnd;
    private long chunkBytes = ChunkBytes;
    private long credit;
    private long byteCredit;

    public StreamCursor(ILeaderLog log, string defaultKey, HostChannel channel, SubscribeConsumer request)
    {
        (this.log, this.defaultKey, Channel, IsExclusive) = (log, defaultKey, channel, request.Traits.IsExclusive);
        (credit, byteCredit, readEnd) = (request.Credit, request.Bytes, Find(request.Traits.Start ?? StreamStart.Next));
    }

    public HostChannel Channel { get; }

    public bool IsExclusive { get; }

    /// <summary>Gets the callback for a range of offsets that was deleted before the consumer read it.</summary>
    public Action<long, long>? OnSkipped { get; init; }

    public bool IsSubscribed { get; set; } = true;

    public int Unacknowledged { get; set; }

    /// <summary>Gets or sets the request that withdraws the credit, once the available messages have been delivered.</summary>
    public DrainConsumer? Drain { get; set; }

    /// <summary>Gets the lowest offset that has not been delivered.</summary>
    public long Position => buffered.TryPeek(out var next) ? next.Facts.Offset : readEnd;

    public bool CanDeliver => HasCredit && Position < log.StableOffset;

    public long CachedBytes => buffered.Count == 0 ? 0 : chunkBytes;

    /// <summary>Gets the size of the last read, which estimates that of the next.</summary>
    public int ChunkSize => (int)chunkBytes;

    private bool HasCredit => IsSubscribed && credit > 0 && byteCredit > 0;

    public void Grant(GrantCredit grant) => (credit, byteCredit) = (credit + grant.Credit, byteCredit + grant.Bytes);

    /// <summary>Returns the messages that the credit allows, with at most one read of the log.</summary>
    public DeliveryBatch Take()
    {
        if (buffered.Count == 0 && log.StartOffset is var start && start > readEnd)
        {
            OnSkipped?.Invoke(readEnd, start);
            readEnd = start;
        }

        if (buffered.Count == 0 && readEnd < log.StableOffset)
        {
            buffered = new(Read(readEnd, ChunkBytes, out readEnd));
            chunkBytes = buffered.Sum(static one => (long)one.Message.Footprint);
        }

        var batch = new DeliveryBatch();
        for (; HasCredit && buffered.TryDequeue(out var next); credit--, Unacknowledged++)
        {
            byteCredit -= batch.Add(next.Message, next.Facts.Offset, 0, isRedelivered: false);
        }

        return batch;
    }

    public void FinishDrain()
    {
        if (Drain is { } request && !CanDeliver)
        {
            (Drain, credit) = (null, 0);
            Channel.Reply(request, new());
        }
    }

    public void TrimExcess() => (readEnd, buffered) = (Position, []);

    private List<(MessageFacts Facts, QueueMessage Message)> Read(long from, int maxBytes, out long next)
    {
        var messages = MessageDecoder.Decode(log.Read(from, maxBytes, out next).Span, from, defaultKey);
        return next > from ? messages : throw new IOException($"the log returned no records at offset {from}");
    }

    private long Find(StreamStart start) => Math.Max(log.StartOffset, start switch
    {
        { SinceMs: { } sinceMs } => FindTime(sinceMs),
        _ when start == StreamStart.Next => log.StableOffset,
        _ when start == StreamStart.Last => log.StableOffset - 1,

        _ => log.Validate(start.Resumes ?? LogPosition.At(start.Offset)),
    });

    /// <summary>Returns the offset after the last message that is older than a time.</summary>
    private long FindTime(long sinceMs)
    {
        var (low, high) = (log.StartOffset, log.StableOffset);
        while (low < high)
        {
            // A read returns nothing at a transaction's marker.
            var middle = low + ((high - low) / 2);
            var found = Read(middle, 1, out var next);
            while (found is [] && next < high)
            {
                found = Read(next, 1, out next);
            }

            (low, high) = found is [var first, ..] && first.Facts.EnqueuedMs < sinceMs ? (first.Facts.Offset + 1, high) : (low, middle);
        }

        return low;
    }
}
