namespace ActorBroker.Coordination.Transactions;

/// <summary>The state of the last transaction of a transactional id; the values are those of Kafka's log.</summary>
public enum TransactionState : sbyte
{
    /// <summary>The producer has its id and epoch, and no transaction yet.</summary>
    Empty = 0,

    Ongoing = 1,

    /// <summary>Decided: the partitions' leaders are being told.</summary>
    PrepareCommit = 2,

    PrepareAbort = 3,

    CompleteCommit = 4,

    CompleteAbort = 5,

    /// <summary>Forgotten; never in the log.</summary>
    Dead = 6,
}

public static class TransactionStates
{
    /// <summary>Decided, and not yet known to all partitions.</summary>
    public static bool IsPrepared(this TransactionState state) => state is TransactionState.PrepareCommit or TransactionState.PrepareAbort;

    public static bool IsComplete(this TransactionState state) => state is TransactionState.CompleteCommit or TransactionState.CompleteAbort;

    /// <summary>As <c>kafka-transactions</c> shows it.</summary>
    public static string Name(this TransactionState state) => state.ToString();
}
