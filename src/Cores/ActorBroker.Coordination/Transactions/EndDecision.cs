namespace ActorBroker.Coordination.Transactions;

/// <summary>What follows from a producer's wish to end its transaction, by the state it is in.</summary>
internal enum EndDecision
{
    /// <summary>Write that it ends.</summary>
    Prepare,

    /// <summary>It has ended like that already: say so again.</summary>
    Done,

    /// <summary>It is ending like that: come again.</summary>
    Wait,

    /// <summary>It ended otherwise, or there is none.</summary>
    Invalid,
}

/// <summary>Kafka's tables of states and wishes.</summary>
internal static class EndDecisions
{
    /// <summary>For producers that keep their epoch.</summary>
    public static EndDecision Classic(TransactionState state, bool isCommit) => state switch
    {
        TransactionState.Ongoing => EndDecision.Prepare,
        TransactionState.PrepareCommit => isCommit ? EndDecision.Wait : EndDecision.Invalid,
        TransactionState.PrepareAbort => isCommit ? EndDecision.Invalid : EndDecision.Wait,
        TransactionState.CompleteCommit => isCommit ? EndDecision.Done : EndDecision.Invalid,
        TransactionState.CompleteAbort => isCommit ? EndDecision.Invalid : EndDecision.Done,
        _ => EndDecision.Invalid,
    };

    /// <summary>
    /// For producers whose epoch each end raises. Who aborts without having written anything gets a new epoch, too: what it sent before may still be on its way.
    /// </summary>
    /// <param name="isRepeated">The producer's epoch is the one before the last end: it did not hear the answer.</param>
    public static EndDecision WithEpochs(TransactionState state, bool isCommit, bool isRepeated) => state switch
    {
        TransactionState.Ongoing => EndDecision.Prepare,
        TransactionState.PrepareCommit => isCommit ? EndDecision.Wait : EndDecision.Invalid,
        TransactionState.PrepareAbort => isCommit ? EndDecision.Invalid : EndDecision.Wait,
        TransactionState.CompleteCommit when isRepeated => isCommit ? EndDecision.Done : EndDecision.Invalid,
        TransactionState.CompleteAbort when isRepeated => isCommit ? EndDecision.Invalid : EndDecision.Done,
        _ => isCommit ? EndDecision.Invalid : EndDecision.Prepare,
    };
}
