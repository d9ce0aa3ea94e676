using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>Accepts published messages in their order, applies the length limits, and confirms them once they are stored.</summary>
/// <param name="overflowed">Gets each message that a full queue rejects.</param>
internal abstract class QueueIntake(QueueMemory memory, QueueCore core, Action<QueueMessage> overflowed)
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

    /// <summary>Gets or sets the number of batches that have been started.</summary>
    protected long WriteCount { get; set; }

    public void Add(HostChannel channel, PublishMessages request)
    {
        if (Blocker is not null && (pendingBytes > MaxBlockedBytes || !memory.TryHoldBlocked(pendingBytes)))
        {
            channel.Reply(request, PeerReply.Failed(QueueError.Unavailable, Blocker));
            return;
        }

        var publish = new PendingPublish(channel, request) { EarlierWrites = WriteCount };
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

        if (pendingBytes == 0)
        {
            memory.TryHoldBlocked(0);
        }

        return pending.TryPeek(out var next) ? next : null;
    }

    /// <summary>Returns whether a message would exceed a limit at which the queue rejects publishes.</summary>
    protected bool IsFullFor(QueueMessage message, long unseenCount, long unseenBytes) =>
        core.Settings.Overflow != OverflowMode.DropHead
        && core.WouldOverflow(core.Retained.Count + unseenCount + 1, core.Retained.Bytes + unseenBytes + message.Body.Length);

    protected void RejectNext(PendingPublish publish)
    {
        core.Counters.Overflowed++;
        overflowed(publish.Next);
        (publish.Overflowed ??= []).Add(publish.Index++);
    }

    protected sealed class PendingPublish(HostChannel channel, PublishMessages request)
    {
        public HostChannel Channel => channel;

        public PublishMessages Request => request;

        /// <summary>Gets the number of batches that were started before the request arrived.</summary>
        public long EarlierWrites { get; init; }

        public long Bytes { get; } = request.Messages.Sum(static message => (long)message.Body.Length + QueueMessage.OverheadBytes);

        public int Index { get; set; }

        public bool IsConsumed => Index == request.Messages.Count;

        public QueueMessage Next => request.Messages[Index];

        public IEnumerable<QueueMessage> Remaining => request.Messages.Skip(Index);

        public List<int>? Overflowed { get; set; }

        public string? Failure { get; set; }

        /// <summary>Skips the messages that an earlier attempt has stored, and flags the others if it may have stored more.</summary>
        public void Resume(int stored, bool isCertain)
        {
            Index = stored;
            request = isCertain ? request with { Since = null } : request.AsResent();
        }

        /// <param name="end">The end of the committed log.</param>
        public void Reply(long? end = null) => channel.Reply(
            request,
            Failure is null
                ? new() { Overflowed = Overflowed?.ToArray(), End = request.Tag is null ? null : end }
                : PeerReply.Failed(QueueError.PreconditionFailed, Failure));
    }
}
