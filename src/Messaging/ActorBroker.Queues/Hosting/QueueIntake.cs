using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>Accepts published messages in their order, applies the length limits, and confirms them once they are stored.</summary>
/// <param name="overflowed">Gets each message that a full queue rejects.</param>
internal abstract class QueueIntake(QueueCore core, Action<QueueMessage> overflowed)
{
    protected const int RetryMs = 100;

    /// <summary>The publishes that a blocked queue holds. Connections that have closed leave theirs behind.</summary>
    private const long MaxBlockedBytes = 256 << 20;

    private readonly Queue<PendingPublish> pending = [];
    private long pendingBytes;

    /// <summary>Gets why the queue accepts no messages at the moment; null if it does.</summary>
    public string? Blocker { get; protected set; }

    /// <summary>Gets the offset from which the log must not be counted, because appends in flight will be counted without a read.</summary>
    public virtual long CountLimit => long.MaxValue;

    protected QueueCore Core => core;

    public void Add(HostChannel channel, PublishMessages request)
    {
        if (Blocker is not null && pendingBytes > MaxBlockedBytes)
        {
            channel.Reply(request, PeerReply.Failed(QueueError.Unavailable, Blocker));
            return;
        }

        var publish = new PendingPublish(channel, request);
        pending.Enqueue(publish);
        pendingBytes += publish.Bytes;
    }

    /// <summary>Stores what can be stored now, and returns whether the core has new messages.</summary>
    public abstract bool Advance(long nowMs);

    /// <summary>Gives back what the queue has taken from the node.</summary>
    public abstract void Close();

    /// <summary>Returns the first publish that has messages left. A node sends those of an ended channel again.</summary>
    protected PendingPublish? PeekPublish()
    {
        while (pending.TryPeek(out var publish) && (publish.Channel.IsEnded || publish.IsConsumed))
        {
            pendingBytes -= pending.Dequeue().Bytes;
        }

        return pending.TryPeek(out var next) ? next : null;
    }

    /// <summary>Returns whether a message would exceed a limit at which the queue rejects publishes.</summary>
    protected bool IsFullFor(QueueMessage message, long unseenCount, long unseenBytes) =>
        core.Settings.Overflow != OverflowMode.DropHead && core.WouldOverflow(unseenCount + 1, unseenBytes + message.Body.Length);

    protected void RejectNext(PendingPublish publish)
    {
        core.Counters.Overflowed++;
        overflowed(publish.Next);
        (publish.Overflowed ??= []).Add(publish.Index++);
    }

    protected sealed class PendingPublish(HostChannel channel, PublishMessages request)
    {
        public HostChannel Channel => channel;

        public long Bytes { get; } = request.Messages.Sum(static message => (long)message.Body.Length + QueueMessage.OverheadBytes);

        public int Index { get; set; }

        public bool IsConsumed => Index == request.Messages.Count;

        public QueueMessage Next => request.Messages[Index];

        public IEnumerable<QueueMessage> Remaining => request.Messages.Skip(Index);

        public List<int>? Overflowed { get; set; }

        public string? Failure { get; set; }

        public void Reply() => channel.Reply(
            request,
            Failure is null ? new() { Overflowed = Overflowed?.ToArray() } : PeerReply.Failed(QueueError.PreconditionFailed, Failure));
    }
}
