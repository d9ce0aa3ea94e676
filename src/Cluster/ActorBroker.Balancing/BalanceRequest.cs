using ActorBroker.Client;
using ActorBroker.Metadata.Balancing;

namespace ActorBroker.Balancing;

internal enum BalanceOperation
{
    Rebalance,
    Decommission,
    Maintenance,
    ReplicationFactor,
}

/// <summary>The state that an operator wants. Repeating a request resumes it.</summary>
internal sealed record BalanceRequest(BalanceOperation Operation)
{
    public const int DefaultMaxMoves = 4;

    /// <summary>Gets the brokers to decommission or to put into maintenance.</summary>
    public IReadOnlyList<int> Brokers { get; init; } = [];

    /// <summary>Gets the topics whose replication factor changes.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    public int ReplicationFactor { get; init; }

    /// <summary>Gets whether a rebalance copies no replicas.</summary>
    public bool LeadersOnly { get; init; }

    public bool AllowFewerRacks { get; init; }

    /// <summary>Gets whether maintenance may start although some leaders cannot move.</summary>
    public bool AllowOffline { get; init; }

    /// <summary>Gets the maximum number of replicas that are copied to one broker concurrently.</summary>
    public int MaxMoves { get; init; } = DefaultMaxMoves;

    /// <summary>Gets the maximum rate at which each broker sends and receives copies; null for no limit.</summary>
    public long? ThrottleBytesPerSecond { get; init; }
}

/// <param name="Refusals">Why the request cannot run, including the plan's refusals. Empty if it can.</param>
/// <param name="Running">The reassignments that must complete first. The plan starts from their targets.</param>
internal sealed record BalancePreview(
    BalanceRequest Request, BalancePlan Plan, IReadOnlyList<string> Refusals, IReadOnlyList<string> Warnings,
    IReadOnlyList<PartitionReassignment> Running);

/// <param name="TimeLeft">Null until there is progress to extrapolate.</param>
/// <param name="WaitingFor">What holds the moves up, as a phrase that follows "waiting for"; null if nothing does.</param>
internal sealed record BalanceProgress(
    int DoneMoves, int TotalMoves, long DoneBytes, long TotalBytes, TimeSpan? TimeLeft, string? WaitingFor);

/// <param name="Bytes">The size of the copied replicas at the time of planning.</param>
/// <param name="NextSteps">What is left for the operator to do.</param>
internal sealed record BalanceOutcome(int Moves, long Bytes, IReadOnlyList<string> NextSteps);

/// <summary>An operation was refused, or stopped before it completed.</summary>
internal sealed class BalanceException(string message) : Exception(message);
