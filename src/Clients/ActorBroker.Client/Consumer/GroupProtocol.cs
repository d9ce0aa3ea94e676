namespace ActorBroker.Client;

/// <summary>How members and the coordinator of a group speak (<c>group.protocol</c>).</summary>
public enum GroupProtocol
{
    /// <summary>One member shares the partitions out, and all stop for it.</summary>
    Classic,

    /// <summary>The coordinator shares the partitions out, and members go on with what they keep (KIP-848).</summary>
    Consumer,
}
