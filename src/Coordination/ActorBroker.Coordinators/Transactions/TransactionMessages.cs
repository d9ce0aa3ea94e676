using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Model;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>The end of a producer's transaction, for partitions that have it open or may have.</summary>
/// <param name="Producer">With the epoch that the partitions know from then on.</param>
/// <param name="CoordinatorEpoch">A partition refuses what a coordinator of an older one says.</param>
public sealed record TransactionEnd(ProducerIdentity Producer, bool IsCommit, int CoordinatorEpoch, TransactionVersion Version, IReadOnlyList<TopicPartition> Partitions);

/// <summary>To the node that leads the partitions: write that the transactions ended. Answered with <see cref="EndsWritten"/>.</summary>
internal sealed record WriteEnds(RequestToken Token, IReadOnlyList<TransactionEnd> Ends);

/// <summary>One outcome for each partition of each end, in their order.</summary>
internal sealed record EndsWritten(RequestToken Token, IReadOnlyList<EndOutcome> Outcomes);

/// <summary>To the node that coordinates the transactional ids. Answered with <see cref="CoordinatorVerdicts"/>.</summary>
internal sealed record AskCoordinator(RequestToken Token, IReadOnlyList<TransactionPartitions> Requests);

/// <summary>One verdict for each partition of each request, in their order.</summary>
internal sealed record CoordinatorVerdicts(RequestToken Token, IReadOnlyList<CoordinatorError> Verdicts);

/// <summary>What came of the end of a transaction at one partition. The numbers are those of the wire.</summary>
internal enum EndOutcome : byte
{
    Written = 0,

    /// <summary>Not now, or not there.</summary>
    NotWritten = 1,

    /// <summary>The partition knows a newer epoch of the producer or of the coordinator.</summary>
    Fenced = 2,
}
