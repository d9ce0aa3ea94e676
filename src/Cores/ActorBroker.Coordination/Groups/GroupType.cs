namespace ActorBroker.Coordination.Groups;

/// <summary>The types of groups (KIP-1043). All share one space of ids: an id has one type at a time.</summary>
public enum GroupType
{
    /// <summary>One of the members assigns, by whatever protocol they have in common.</summary>
    Classic,

    /// <summary>Consumers that the coordinator assigns (KIP-848).</summary>
    Consumer,

    /// <summary>Consumers that share partitions record by record (KIP-932).</summary>
    Share,

    /// <summary>The instances of an application of Kafka Streams (KIP-1071).</summary>
    Streams,
}
