namespace ActorBroker.Coordination.Transactions;

/// <summary>A record of <c>__transaction_state</c>, in the domain's terms.</summary>
/// <param name="Snapshot">Null: a tombstone.</param>
public sealed record TransactionRecord(string TransactionalId, TransactionSnapshot? Snapshot);
