namespace ActorBroker.FaultHarness;

/// <summary>Which messages of a lane must stay in order.</summary>
internal enum Order
{
    None,

    /// <summary>A message follows those that were acknowledged before it was sent.</summary>
    Acknowledged,

    /// <summary>A message follows all that were sent before it, as with an idempotent producer.</summary>
    Sent,
}

/// <summary>What a workload's protocol guarantees. No protocol may lose an acknowledged message, or invent or change one.</summary>
internal sealed record Promise
{
    public static Promise AtLeastOnce { get; } = new();

    public static Promise ExactlyOnce { get; } = new() { StoresOnce = true, DeliversOnce = true };

    public Order Order { get; init; }

    public bool StoresOnce { get; init; }

    public bool DeliversOnce { get; init; }

    /// <summary>Gets whether the protocol marks every delivery that may repeat an earlier one.</summary>
    public bool FlagsRepeats { get; init; }

    /// <summary>Gets whether a flagged delivery may be out of order, because its message has returned to a queue.</summary>
    public bool Requeues { get; init; }

    /// <summary>Gets whether the receivers read everything on each poll, instead of continuing from a position.</summary>
    public bool Rereads { get; init; }

    /// <summary>Gets whether a service stores a message only some time after its acknowledgement, as a connector or a query does.</summary>
    public bool IsStoredLater { get; init; }

    /// <summary>Gets whether the workload has receivers. Otherwise only its stored messages are checked.</summary>
    public bool HasReceivers { get; init; } = true;
}
