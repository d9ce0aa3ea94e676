namespace ActorBroker.FaultHarness.Checkers;

/// <summary>What must not be. G1a, G1b and G1c are Adya's names for what read committed forbids.</summary>
internal enum ViolationKind
{
    /// <summary>G1a: a record of an aborted transaction counts, or was shown to who reads committed records.</summary>
    AbortedRead,

    /// <summary>G1b: a transaction was seen before it was to be committed.</summary>
    EarlyRead,

    /// <summary>G1b: a part of a transaction counts, the rest does not.</summary>
    TornTransaction,

    /// <summary>G1c: transactions that read each other's records in a circle.</summary>
    CircularFlow,

    /// <summary>What was acknowledged is not there.</summary>
    LostWrite,

    /// <summary>One write is there twice.</summary>
    DoubledWrite,

    /// <summary>A producer's records are in another order than it wrote them.</summary>
    Disorder,

    /// <summary>Two records were seen at one offset, or one at another offset than was said.</summary>
    DivergentRecord,

    /// <summary>Replicas of a partition do not hold the same.</summary>
    DivergentReplica,

    /// <summary>A reader was handed an offset that it had passed.</summary>
    ReaderWentBack,

    /// <summary>A reader passed a record that it should have been handed.</summary>
    SkippedRecord,

    /// <summary>A record was not handed to who had all the time to read it.</summary>
    UnseenRecord,

    /// <summary>A transaction has no end, and holds up readers of committed records for ever.</summary>
    OpenTransaction,

    /// <summary>Something was taken from a producer after another one had its place.</summary>
    ZombieWrite,

    /// <summary>A group was told an offset that is older than one that it had committed before.</summary>
    OffsetWentBack,

    /// <summary>A record was transformed twice, or its offset says that it was and it was not, or the other way round.</summary>
    TransformMismatch,

    /// <summary>A share group delivered a record that was done.</summary>
    DeliveredAgain,

    /// <summary>Two members of a share group had one record at a time.</summary>
    HeldByTwo,

    /// <summary>A record was delivered more often than is allowed, or the broker forgot how often.</summary>
    WrongDeliveryCount,

    /// <summary>A share group does not come to the end of a partition.</summary>
    StuckRecord,
}

/// <summary>One thing that must not be, and where it is.</summary>
internal sealed record Violation(ViolationKind Kind, string What)
{
    /// <summary>Gets whether it holds even though the clients or the markers of a transaction were late.</summary>
    public bool IsCertain { get; init; }
}
