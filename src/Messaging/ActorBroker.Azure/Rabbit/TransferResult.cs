using ActorBroker.Azure.Nodes;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Rabbit;

/// <summary>Completes a transfer once each of its routed messages has a result.</summary>
internal sealed class TransferResult : Publication
{
    private readonly IIncomingDelivery delivery;

    public TransferResult(IIncomingDelivery delivery, int messages)
    {
        this.delivery = delivery;
        Expect(messages);
    }

    public Publication ForMessage() => new MessageResult(this);

    protected override void OnCompleted(PublishOutcome outcome, string? reason) => delivery.Complete(outcome switch
    {
        PublishOutcome.Stored => null,
        PublishOutcome.Overflowed => new QueueException(QueueError.Full, reason!),
        PublishOutcome.Failed => new QueueException(QueueError.NotAllowed, reason!),
        _ => new QueueException(QueueError.Unavailable, reason!),
    });

    private sealed class MessageResult(Publication transfer) : Publication
    {
        protected override void OnCompleted(PublishOutcome outcome, string? reason) => transfer.Complete(outcome, reason);
    }
}
