using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using Amqp.Transactions;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>Declares and discharges transactions, AMQP 1.0 part 4. It needs no token, because .NET's SDK attaches it first.</summary>
internal sealed class CoordinatorTarget(DeclaredTransactions transactions, Func<bool> maySpanEntities) : LinkTarget
{
    /// <summary>Gets whether the client has set its links up for cross-entity transactions, as Azure requires.</summary>
    public bool MaySpanEntities => maySpanEntities();

    public override int MaxMessageBytes => 4096;

    public override void Receive(ReadOnlySpan<byte> payload, IIncomingDelivery delivery)
    {
        switch (TypeCodec.Decode(MessageSections.Split(payload).BodyValue))
        {
            case Declare { GlobalId: null } when !delivery.IsSettled:
                delivery.Settle(new Declared { TxnId = transactions.Declare(this) });
                break;
            case Discharge discharge:
                _ = delivery.CompleteAfterAsync(transactions.DischargeAsync(discharge.TxnId, discharge.Fail));
                break;
            default:
                throw ConditionException.Unsupported(
                    "The coordinator accepts only unsettled declarations of local transactions, and discharges.");
        }
    }

    public override Task CloseAsync()
    {
        transactions.RollBackAll(this);
        return Task.CompletedTask;
    }
}
