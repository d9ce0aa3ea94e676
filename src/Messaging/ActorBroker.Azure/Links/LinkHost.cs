using System.Collections.Concurrent;
using ActorBroker.Amqp.Channels;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Routing;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Azure.Links;

/// <summary>What the sessions and links of one connection share, and the work that they leave for the end of a turn.</summary>
internal sealed class LinkHost(
    ServiceContext context, SerialMailbox mailbox, FrameWriter frames, ConnectionAccess access, ConnectionErrors errors)
{
    /// <summary>The number of sessions, and of links, that a connection can have before it has presented credentials.</summary>
    public const int MaxUntrusted = 16;

    /// <summary>The memory of an idle session or link.</summary>
    public const int ObjectBytes = 5 << 10;

    /// <summary>The size of the unsent output at which links hold back their deliveries.</summary>
    private const int MaxUnsentBytes = 1 << 20;

    private readonly ConcurrentQueue<IncomingDelivery> completed = [];
    private readonly Queue<SessionLink> awake = [];
    private readonly Queue<SessionLink> blocked = [];
    private readonly HashSet<SessionLink> isBlocked = [];

    public SerialMailbox Mailbox => mailbox;

    public required ConnectionMemory Memory { get; init; }

    /// <summary>Gets or sets the size of the buffers into which links read ahead.</summary>
    public long BufferBytes { get; set; }

    public FrameWriter Frames => frames;

    public ConnectionErrors Errors => errors;

    public NodeResolver Resolver { get; } = new(access, errors, context.Options.Queues.MaxMessageBytes, TierLimits.Of(context.Options));

    public int MaxLinks => access.IsTrusted ? context.Options.Amqp.MaxConsumers : MaxUntrusted;

    /// <summary>Gets the limit of <see cref="PartialBytes"/>. Pausing the input would not reduce those.</summary>
    public long MaxPartialBytes { get; } = context.Options.Amqp.MaxUnconfirmedBytes + (2L * context.Options.Queues.MaxMessageBytes);

    /// <summary>Gets or sets the number of links, including those that are ending.</summary>
    public int Links { get; set; }

    /// <summary>Gets or sets the size of the deliveries that have arrived, and are not yet stored.</summary>
    public long PendingBytes { get; set; }

    /// <summary>Gets or sets the size of the deliveries whose last frame has not arrived.</summary>
    public long PartialBytes { get; set; }

    /// <summary>Gets or sets the number of bytes that have been written to the transport.</summary>
    public long SentBytes { get; set; }

    public long UnsentBytes => frames.Output.Position - SentBytes;

    public bool IsOutputFull => UnsentBytes >= MaxUnsentBytes;

    /// <summary>Queues the result of a delivery. Any thread may call it.</summary>
    public void Complete(IncomingDelivery delivery)
    {
        completed.Enqueue(delivery);
        mailbox.Post();
    }

    /// <exception cref="ConditionException">The user holds too much memory.</exception>
    public void Reserve(long bytes)
    {
        if (!Memory.Objects.TryAdd(bytes))
        {
            throw ConditionException.OverLimit($"The request is refused: {Memory.Objects.Holder.Deny()}.");
        }
    }

    public void Wake(SessionLink link) => awake.Enqueue(link);

    /// <summary>Wakes a link when the output has space.</summary>
    public void WaitForOutput(SessionLink link)
    {
        if (isBlocked.Add(link))
        {
            blocked.Enqueue(link);
        }
    }

    public void EndTurn()
    {
        while (completed.TryDequeue(out var delivery))
        {
            delivery.Link.Finish(delivery);
        }

        // The links that have waited go first, one at a time, so that a busy link cannot keep the output to itself.
        for (var count = blocked.Count; count > 0 && !IsOutputFull; count--)
        {
            var link = blocked.Dequeue();
            isBlocked.Remove(link);
            link.EndTurn();
        }

        for (var count = awake.Count; count > 0; count--)
        {
            var link = awake.Dequeue();
            link.IsAwake = false;
            link.EndTurn();
        }

        frames.Flush();
        if (awake.Count > 0)
        {
            mailbox.Post();
        }
    }
}
