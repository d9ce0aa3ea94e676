using ActorBroker.Model;

namespace ActorBroker.Coordination.Transactions;

/// <summary>The answer to a <see cref="TransactionRequest"/>.</summary>
public abstract record TransactionReply(CoordinatorError Error)
{
    public sealed record Init(CoordinatorError Error, ProducerIdentity Producer) : TransactionReply(Error);

    public sealed record AddPartitions(CoordinatorError Error) : TransactionReply(Error);

    /// <param name="Missing">Those that the transaction does not have.</param>
    public sealed record Verify(CoordinatorError Error, IReadOnlyCollection<TopicPartition> Missing) : TransactionReply(Error);

    /// <param name="Next">What the producer uses from now on; none from a coordinator that does not raise epochs.</param>
    public sealed record End(CoordinatorError Error, ProducerIdentity Next) : TransactionReply(Error);

    public sealed record Describe(CoordinatorError Error, TransactionSnapshot? Snapshot) : TransactionReply(Error);

    /// <summary>The reply that refuses a request as a whole.</summary>
    public static TransactionReply Refuse(TransactionRequest request, CoordinatorError error) => request switch
    {
        TransactionRequest.Init => new Init(error, ProducerIdentity.None),
        TransactionRequest.AddPartitions => new AddPartitions(error),
        TransactionRequest.Verify => new Verify(error, []),
        TransactionRequest.End => new End(error, ProducerIdentity.None),
        TransactionRequest.Describe => new Describe(error, null),
        _ => throw new ArgumentOutOfRangeException(nameof(request), request, "Not a request to a transaction."),
    };

    /// <summary>How a reply reads that was promised for records that were not written.</summary>
    internal static TransactionReply WhenNotWritten(TransactionReply promised, WriteOutcome outcome)
    {
        var error = outcome switch
        {
            WriteOutcome.Unavailable or WriteOutcome.Undecided or WriteOutcome.TimedOut => CoordinatorError.CoordinatorNotAvailable,
            WriteOutcome.NotLeader => CoordinatorError.NotCoordinator,
            _ => CoordinatorError.UnknownServerError,
        };
        return promised switch
        {
            Init => new Init(error, ProducerIdentity.None),
            AddPartitions => new AddPartitions(error),
            End => new End(error, ProducerIdentity.None),
            _ => throw new ArgumentOutOfRangeException(nameof(promised), promised, "This reply does not depend on a write."),
        };
    }
}
