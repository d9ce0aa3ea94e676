using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Messages;
using Amqp.Framing;

namespace ActorBroker.Azure.Nodes;

/// <summary>A transfer that has arrived completely, and counts against the connection's unconfirmed bytes until it is completed.</summary>
internal interface IIncomingDelivery
{
    /// <summary>Gets the message format, which marks a batch.</summary>
    uint Format { get; }

    /// <summary>Gets the id of the transaction that the transfer is part of; null for none.</summary>
    byte[]? TransactionId { get; }

    /// <summary>Gets whether the client has settled the delivery, and therefore does not learn its outcome.</summary>
    bool IsSettled { get; }

    /// <summary>Accepts the delivery, or rejects it with an error. Call one overload once, on any thread.</summary>
    void Complete(Exception? error);

    /// <summary>Settles the delivery with an outcome.</summary>
    void Settle(Outcome outcome);

    /// <summary>Completes the delivery with the result of a task.</summary>
    async Task CompleteAfterAsync(Task work)
    {
        try
        {
            await work;
            Complete(null);
        }
        catch (Exception error)
        {
            Complete(error);
        }
    }
}

/// <summary>The node of a link on which the client sends. It is closed after all its deliveries have completed.</summary>
internal abstract class LinkTarget : LinkNode
{
    /// <summary>Gets the maximum size of an encoded message or batch, which clients use for sizing their batches.</summary>
    public abstract int MaxMessageBytes { get; }

    /// <summary>Gets whether a link without an address may forget the node without closing it, once it has been flushed.</summary>
    public virtual bool IsIdle => false;

    /// <summary>Adds what the client must know about the node to the server's terminus.</summary>
    public virtual void Describe(Target target)
    {
    }

    /// <summary>Processes a transfer. An exception rejects only this delivery, which must then not be completed.</summary>
    public abstract void Receive(ReadOnlySpan<byte> payload, IIncomingDelivery delivery);

    /// <summary>Sends on what has been collected. It is called at the end of each turn in which the link has had transfers.</summary>
    public virtual void Flush()
    {
    }
}

/// <summary>A target that stores messages.</summary>
internal abstract class MessageSink : LinkTarget
{
    /// <summary>Gets the routing key that consumers take for a missing partition key; null if that is only the empty one.</summary>
    protected virtual string? DefaultKey => null;

    /// <summary>Gets whether the messages are decoded for <see cref="SenderFields.Import"/>.</summary>
    protected virtual bool KeepsTexts => false;

    protected virtual bool SupportsTransactions => false;

    public sealed override void Receive(ReadOnlySpan<byte> payload, IIncomingDelivery delivery) => Send(
        delivery.TransactionId is null || SupportsTransactions
            ? SectionDecoder.DecodeTransfer(payload, delivery.Format, DefaultKey, KeepsTexts)
            : throw ConditionException.Unsupported("A transaction can send only to queues and Service Bus entities."),
        delivery);

    /// <summary>Stores the messages of a transfer in order, and then completes it. An exception rejects only this delivery.</summary>
    /// <param name="messages">At least one. The routing key is the partition key of the message or its batch, or is empty.</param>
    public abstract void Send(IReadOnlyList<QueueMessage> messages, IIncomingDelivery delivery);
}
