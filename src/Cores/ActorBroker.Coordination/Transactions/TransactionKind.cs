namespace ActorBroker.Coordination.Transactions;

/// <summary>Transactional ids, as coordinators keep them.</summary>
public sealed class TransactionKind(TransactionSettings settings) : CoordinatorKind<TransactionRecord, TransactionReply>
{
    public override TransactionCore Create(string id) => new(id, settings);

    public override CoordinatorError Check(string id, CoordinatorEvent.Request request) => id.Length > 0 ? CoordinatorError.None : CoordinatorError.InvalidRequest;

    public override TransactionReply Refuse(CoordinatorEvent.Request request, CoordinatorError error) => TransactionReply.Refuse((TransactionRequest)request, error);

    public override TransactionReply? ReplyWhenAbsent(CoordinatorEvent.Request request) => request switch
    {
        TransactionRequest.Init => null,
        TransactionRequest.Describe => Refuse(request, CoordinatorError.TransactionalIdNotFound),
        _ => Refuse(request, CoordinatorError.InvalidProducerIdMapping),
    };
}
