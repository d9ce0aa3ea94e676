namespace ActorBroker.Model.Options;

/// <summary>The replication settings that an operator has set, even if to 1. A new cluster of three brokers raises the others.</summary>
[Flags]
internal enum ReplicationChoices
{
    None = 0,
    Topics = 1,
    MinInSync = 2,
    Offsets = 4,
    Transactions = 8,
    TransactionsMinInSync = 16,
    Shares = 32,
    SharesMinInSync = 64,
}
