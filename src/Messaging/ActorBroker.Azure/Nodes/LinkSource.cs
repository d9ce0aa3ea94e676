using ActorBroker.Amqp.Channels;
using ActorBroker.Azure.Messages;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using Amqp.Framing;

namespace ActorBroker.Azure.Nodes;

/// <summary>A link on which the client receives, as its source sees it. Use it only in <see cref="Mailbox"/>.</summary>
internal interface ISourceLink
{
    /// <summary>Gets the client's attach. Read its filters and properties with <see cref="Wire.MapLookup"/>.</summary>
    Attach Request { get; }

    /// <summary>Gets the connection's mailbox. Any thread may post to it.</summary>
    SerialMailbox Mailbox { get; }

    /// <summary>Gets a token that is canceled in the mailbox when the link starts to end, which it can do while its source opens.</summary>
    CancellationToken Closing { get; }

    /// <summary>Gets the number of messages that the client is willing to receive.</summary>
    long Credit { get; }

    /// <summary>Gets whether the client has asked the link to use up its credit now. A source then requests no more messages.</summary>
    bool IsDraining { get; }

    /// <summary>Gets whether the link is attached, and has credit, a session window and space in the connection's output.</summary>
    bool CanSend { get; }

    /// <summary>Sends a message, and returns its encoded size. <see cref="CanSend"/> must be true.</summary>
    /// <param name="lockToken">The delivery tag; empty for a generated one.</param>
    /// <param name="state">What <see cref="LinkSource.Settle"/> gets for the delivery, unless the source is pre-settled.</param>
    int Send(QueueMessage message, in DeliveryStamp stamp, Guid lockToken = default, object? state = null);

    /// <summary>Sends an encoded message as a settled delivery. <see cref="CanSend"/> must be true.</summary>
    void Send(ReadOnlySpan<byte> message);

    /// <summary>Has <see cref="LinkSource.Pump"/> called at the end of this turn. Call it when messages have become available.</summary>
    void Wake();

    /// <summary>Detaches the link with an error, and then closes the source. It does nothing if the link is already ending.</summary>
    void Fail(Exception error);
}

/// <summary>A delivery that the client has not settled.</summary>
internal interface IOutgoingDelivery
{
    /// <summary>Gets the value that the source has passed to the link.</summary>
    object State { get; }

    /// <summary>Reports the result of a disposition to the client, if it waits for one.</summary>
    /// <param name="isFinal">False for the result within a transaction, after which the client can settle the delivery again.</param>
    void Report(DeliveryState result, bool isFinal = true);
}

/// <summary>The node of a link on which the client receives.</summary>
internal abstract class LinkSource : LinkNode
{
    /// <summary>Gets the size of the buffer into which the source reads ahead.</summary>
    public virtual int BufferBytes => 0;

    /// <summary>Gets whether deliveries are sent settled, whatever the client has asked for.</summary>
    public virtual bool IsPreSettled => true;

    /// <summary>
    /// Gets whether messages wait for <see cref="ISourceLink.CanSend"/>. The link then pumps again as soon as it can
    /// send.
    /// </summary>
    public abstract bool HasBacklog { get; }

    /// <summary>Gets whether the client can also settle a delivery through the management node, so that the link may forget it.</summary>
    public virtual bool HasLockTokens => false;

    /// <summary>Adds the filters that are in effect, and link properties, to the server's attach.</summary>
    public virtual void Describe(Attach response, Source source)
    {
    }

    /// <summary>Describes the source for operators; null if it is not a queue's consumer.</summary>
    public virtual ConsumerSummary? Summarize() => null;

    /// <summary>
    /// Sends messages while the link can, and requests more. It is called after a flow, and after <see
    /// cref="ISourceLink.Wake"/>.
    /// </summary>
    public abstract void Pump();

    /// <summary>Completes when the messages that are available for the link's credit are sent or in the backlog.</summary>
    /// <remarks>The link sends the backlog, and then gives up its remaining credit. Clients wait only briefly for that.</remarks>
    public virtual Task DrainAsync() => Task.CompletedTask;

    /// <summary>
    /// Takes the client's disposition of a delivery. The source reports its result, usually after the next <see
    /// cref="Pump"/>.
    /// </summary>
    /// <param name="outcome">An outcome or a transactional state; null if the client has settled without one.</param>
    /// <param name="isSettled">Whether the client has settled the delivery, and therefore does not learn the result.</param>
    public virtual void Settle(IOutgoingDelivery delivery, DeliveryState? outcome, bool isSettled)
    {
    }
}
