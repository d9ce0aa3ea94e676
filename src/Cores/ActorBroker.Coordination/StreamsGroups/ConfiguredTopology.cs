using System.Collections.Immutable;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>What a topology comes to with the topics that the cluster has.</summary>
internal sealed record ConfiguredTopology
{
    /// <summary>Why the topology cannot be run, whatever topics there are; null when it can.</summary>
    public string? Fault { get; init; }

    /// <summary>What is wrong with the topics, for the members; null when nothing is.</summary>
    public StreamsStatus? Problem { get; init; }

    /// <summary>How many tasks each part has, by its id. None where that is not known.</summary>
    public ImmutableSortedDictionary<string, int> TaskCounts { get; init; } = ImmutableSortedDictionary<string, int>.Empty;

    /// <summary>How many partitions the application's own topics have, or are to have, by name.</summary>
    public ImmutableDictionary<string, int> PartitionCounts { get; init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>The application's own topics that have to be made, with as many partitions as they are to have.</summary>
    public ImmutableArray<StreamsTopic> MissingTopics { get; init; } = [];

    public bool IsReady => Fault is null && Problem is null;
}

/// <summary>What members are told beside their tasks, with Kafka's numbers.</summary>
public enum StreamsStatusCode : sbyte
{
    /// <summary>The member runs an older version of the application; it may go on.</summary>
    StaleTopology = 0,

    /// <summary>Topics from outside are not there: nobody has tasks.</summary>
    MissingSourceTopics = 1,

    /// <summary>Topics do not have as many partitions as they should: nobody has tasks.</summary>
    IncorrectlyPartitionedTopics = 2,

    /// <summary>Topics of the application are being made, or could not be.</summary>
    MissingInternalTopics = 3,

    /// <summary>A member wants all of them to stop.</summary>
    ShutdownApplication = 4,

    /// <summary>The group waits for more members, or for the time of the next assignment.</summary>
    AssignmentDelayed = 5,

    /// <summary>The member is missing a client tag that rack-aware assignment uses. It still gets tasks.</summary>
    MissingClientTags = 6,
}

/// <param name="Detail">For people.</param>
public sealed record StreamsStatus(StreamsStatusCode Code, string Detail);
