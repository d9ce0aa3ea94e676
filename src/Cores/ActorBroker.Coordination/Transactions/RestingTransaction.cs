namespace ActorBroker.Coordination.Transactions;

/// <summary>A transactional id without an open transaction.</summary>
internal sealed class RestingTransaction(string id, TransactionSnapshot snapshot, TransactionSettings settings)
    : RestingCore<TransactionRecord, TransactionReply>(id)
{
    public override CoordinatorOverview Overview => new TransactionOverview(Id, snapshot.ProducerId, snapshot.State, -1);

    protected override int ContentBytes => 96;

    public override bool IsDue(long nowMs) => nowMs - snapshot.LastUpdateMs >= settings.ExpirationMs;

    public override void Restore(CoordinatorCore<TransactionRecord, TransactionReply> core, long shiftMs) =>
        core.Apply(new(Id, snapshot.Shift(shiftMs)));
}
