using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>What has become of a record in a share group (KIP-932). The numbers are Kafka's, on disk and on the wire.</summary>
public enum DeliveryState : sbyte
{
    /// <summary>Anybody in the group may have it.</summary>
    Available = 0,

    /// <summary>A member has it, for a time. Never stored: the next leader takes it as available.</summary>
    Acquired = 1,

    Acknowledged = 2,

    /// <summary>Nobody gets it any more, but it has not reached the group's dead-letter topic yet (KIP-1191).</summary>
    Archiving = 3,

    /// <summary>Nobody gets it any more: it was rejected, was delivered too often, or is no record at all.</summary>
    Archived = 4,
}

/// <summary>Records next to each other with one state, as they are stored. Both offsets belong to them.</summary>
/// <param name="DeliveryCount">How often they were delivered.</param>
public readonly record struct StateBatch(Offset First, Offset Last, DeliveryState State, short DeliveryCount)
{
    public long Count => Last - First + 1;
}

public static class DeliveryStates
{
    /// <summary>Whether the group is done with the record for ever.</summary>
    public static bool IsFinal(this DeliveryState state) => state is DeliveryState.Acknowledged or DeliveryState.Archived;
}
