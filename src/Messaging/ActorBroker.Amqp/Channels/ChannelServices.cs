using ActorBroker.Amqp.Wire;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Queues;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Channels;

/// <summary>What the channels of a connection share: the user's session, the limits, and the work that ends a turn.</summary>
/// <param name="clientId">The client id of quotas.</param>
internal sealed class ChannelServices(IChannelOwner owner, QueueService queues, QueueSession session, string clientId, int maxFrameBytes)
{
    private readonly SessionPublisher publisher = session.CreatePublisher();
    private readonly ContentWriter content = new(owner.Output, maxFrameBytes);
    private readonly List<AmqpChannel> changed = [];
    private readonly Queue<UnsentDeliveries> unsent = [];
    private ChannelPublication? completed;
    private bool isRouting;
    private bool hasOmittedHeaders;

    public IChannelOwner Owner => owner;

    public QueueService Queues => queues;

    public QueueSession Session => session;

    public AmqpOptions Options => queues.Context.Options.Amqp;

    public long NowMs => queues.Context.Time.NowMs();

    public int MaxMessageBytes { get; } = queues.Context.Options.Queues.MaxMessageBytes;

    /// <summary>Gets the limit of <see cref="BufferedBytes"/>, and of the direct replies that the client has not read.</summary>
    public long MaxBufferedBytes => 4L * Math.Max(MaxMessageBytes, Options.MaxUnconfirmedBytes);

    public ConnectionQuota ProduceQuota { get; } = new(session, clientId, isProduce: true);

    public ConnectionQuota FetchQuota { get; } = new(session, clientId, isProduce: false);

    /// <summary>Gets or sets the size of the messages that are not yet stored, and of the methods that wait for their turn.</summary>
    public long PendingBytes { get; set; }

    /// <summary>Gets or sets the size of incomplete messages and open transactions, which only further input can free.</summary>
    public long BufferedBytes { get; set; }

    /// <summary>Gets the part of the unsent output that is deliveries.</summary>
    public long UnsentDeliveryBytes { get; private set; }

    /// <summary>Gets the number of messages that are not yet stored, and that get no confirm.</summary>
    public int UnreportedPublishes { get; private set; }

    public int ConsumerCount { get; set; }

    /// <summary>Gets whether this node knows all bindings, so that <see cref="Route"/> may be called.</summary>
    public bool CanRoute => isRouting || (isRouting = queues.Topology.IsCurrent);

    /// <inheritdoc cref="SessionPublisher.Route"/>
    public MessageRoute Route(ref QueueMessage message)
    {
        isRouting = true;
        return publisher.Route(ref message);
    }

    public void Publish(MessageRoute route, QueueMessage message, ChannelPublication publication)
    {
        isRouting = true;
        PendingBytes += publication.Bytes;
        UnreportedPublishes += publication.Sequence == 0 ? 1 : 0;
        publisher.Publish(route, message, publication);
    }

    /// <summary>Passes a finished publish to the next turn. Any thread may call it.</summary>
    public void Complete(ChannelPublication publication)
    {
        ChannelPublication? top;
        do
        {
            publication.NextCompleted = top = Volatile.Read(ref completed);
        }
        while (Interlocked.CompareExchange(ref completed, publication, top) != top);

        if (top is null)
        {
            owner.Mailbox.Post();
        }
    }

    public void WriteContent(ushort channel, MessageProperties properties, ReadOnlySpan<byte> body)
    {
        if (!content.Write(channel, properties, body) && !hasOmittedHeaders)
        {
            hasOmittedHeaders = true;
            AmqpTrace.HeadersOmitted(owner.Logger, owner.Name);
        }
    }

    /// <summary>Notes the deliveries that were written since a position. Their consumer gets its credit back when they are sent.</summary>
    public void TrackDeliveries(long startPosition, ChannelConsumer? consumer, long credit)
    {
        var bytes = owner.Output.Position - startPosition;
        if (bytes > 0)
        {
            unsent.Enqueue(new(startPosition + bytes, bytes, consumer, credit));
            UnsentDeliveryBytes += bytes;
            FetchQuota.Add(bytes);
        }
    }

    public void OnSent(long position)
    {
        while (unsent.TryPeek(out var next) && next.EndPosition <= position)
        {
            UnsentDeliveryBytes -= unsent.Dequeue().Bytes;
            next.Consumer?.OnSent(next.Credit);
        }
    }

    /// <summary>Has a channel flushed at the end of this turn.</summary>
    public void Schedule(AmqpChannel channel) => changed.Add(channel);

    public void EndTurn()
    {
        if (isRouting)
        {
            isRouting = false;
            publisher.Flush();
        }

        for (var next = TakeCompleted(); next is not null; next = next.NextCompleted)
        {
            PendingBytes -= next.Bytes;
            UnreportedPublishes -= next.Sequence == 0 ? 1 : 0;
            next.Channel.Publisher.OnPublished(next);
        }

        var nowMs = NowMs;
        ProduceQuota.Update(nowMs);
        FetchQuota.Update(nowMs);
        for (var index = 0; index < changed.Count; index++)
        {
            changed[index].Flush();
        }

        changed.Clear();
    }

    /// <summary>Returns the finished publishes in the order in which they finished.</summary>
    private ChannelPublication? TakeCompleted()
    {
        ChannelPublication? first = null;
        for (var top = Interlocked.Exchange(ref completed, null); top is not null;)
        {
            var taken = top;
            (top, taken.NextCompleted, first) = (taken.NextCompleted, first, taken);
        }

        return first;
    }

    private readonly record struct UnsentDeliveries(long EndPosition, long Bytes, ChannelConsumer? Consumer, long Credit);
}
