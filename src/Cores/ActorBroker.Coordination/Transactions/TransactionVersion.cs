namespace ActorBroker.Coordination.Transactions;

/// <summary>A level of the feature <c>transaction.version</c>: what producer and broker have agreed on.</summary>
public readonly record struct TransactionVersion(short Level)
{
    /// <summary>Producers add partitions by requests of their own, and keep their epoch from one transaction to the next.</summary>
    public static TransactionVersion Classic => new(0);

    /// <summary>Each end of a transaction raises the epoch, and leaders add partitions (KIP-890): nothing late can meddle with the next transaction.</summary>
    public static TransactionVersion EpochBump => new(2);

    public bool RaisesEpoch => Level >= EpochBump.Level;

    /// <summary>Whether the log has values with tagged fields.</summary>
    public bool HasTaggedValues => Level >= 1;
}
