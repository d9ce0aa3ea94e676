using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Clients;

namespace ActorBroker.Amqp.Channels;

/// <summary>A message that a channel has published.</summary>
/// <param name="bytes">Its share of the connection's limit.</param>
internal sealed class ChannelPublication(AmqpChannel channel, int bytes) : Publication
{
    public AmqpChannel Channel => channel;

    public int Bytes => bytes;

    /// <summary>Gets or sets the number of its confirm; 0 if it gets none.</summary>
    public ulong Sequence { get; set; }

    public PublishOutcome Outcome { get; private set; }

    public string? Reason { get; private set; }

    public ChannelPublication? NextCompleted { get; set; }

    /// <summary>Gets or sets the neighbour among the channel's unconfirmed messages.</summary>
    public ChannelPublication? Older { get; set; }

    /// <inheritdoc cref="Older"/>
    public ChannelPublication? Newer { get; set; }

    protected override void OnCompleted(PublishOutcome outcome, string? reason)
    {
        (Outcome, Reason) = (outcome, reason);
        channel.Services.Complete(this);
    }
}

/// <summary>Numbers a channel's messages, and confirms them with as few frames as possible. A slow queue delays no other confirm.</summary>
internal sealed class ConfirmTracker
{
    private readonly List<(ulong Sequence, bool IsStored)> finished = [];

    /// <summary>The nacks that have overtaken a message that is still unconfirmed.</summary>
    private readonly PriorityQueue<ulong, ulong> earlyNacks = new();
    private ChannelPublication? oldest;
    private ChannelPublication? newest;
    private ulong lastSequence;

    public void Add(ChannelPublication publication)
    {
        (publication.Sequence, publication.Older) = (++lastSequence, newest);
        newest?.Newer = publication;
        oldest ??= publication;
        newest = publication;
    }

    public void Finish(ChannelPublication publication)
    {
        var (older, newer) = (publication.Older, publication.Newer);
        older?.Newer = newer;
        newer?.Older = older;
        (oldest, newest) = (older is null ? newer : oldest, newer is null ? older : newest);
        (publication.Older, publication.Newer) = (null, null);
        finished.Add((publication.Sequence, publication.Outcome == PublishOutcome.Stored));
    }

    /// <summary>Ends each cumulative ack before a nack, even an earlier one. Go's client would report that message as stored.</summary>
    public void Write(AmqpWriter output, ushort channel)
    {
        var (limit, highest, count) = (oldest?.Sequence ?? ulong.MaxValue, 0UL, 0);
        finished.Sort();
        foreach (var (sequence, isStored) in finished)
        {
            PassEarlyNacks(Math.Min(sequence, limit));
            if (isStored && sequence < limit)
            {
                (highest, count) = (sequence, count + 1);
                continue;
            }

            EndRun();
            output.Method(channel, isStored ? MethodId.BasicAck : MethodId.BasicNack).UInt64(sequence).Flag(false).End();
            if (!isStored && sequence > limit)
            {
                earlyNacks.Enqueue(sequence, sequence);
            }
        }

        EndRun();
        PassEarlyNacks(limit);
        finished.Clear();

        void PassEarlyNacks(ulong below)
        {
            for (; earlyNacks.TryPeek(out var nacked, out _) && nacked < below; earlyNacks.Dequeue())
            {
                EndRun();
            }
        }

        void EndRun()
        {
            if (count > 0)
            {
                output.Method(channel, MethodId.BasicAck).UInt64(highest).Flag(count > 1).End();
                count = 0;
            }
        }
    }

    public void TrimExcess()
    {
        finished.TrimExcess();
        earlyNacks.TrimExcess();
    }
}
