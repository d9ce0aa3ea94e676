using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>Records next to each other that a share group has given up, on their way to its dead-letter topic.</summary>
/// <param name="DeliveryCount">How often they were delivered.</param>
/// <param name="IsRejected">Whether a member has rejected them; else they were delivered too often.</param>
public readonly record struct DeadLetters(Offset First, Offset Last, short DeliveryCount, bool IsRejected);
