using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Records;
using ActorBroker.Replicas.Replicating;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Where a replica is between its begin and its end.</summary>
internal enum ReplicaPhase : byte
{
    /// <summary>It has not been open yet.</summary>
    Opening,

    /// <summary>Its log is open.</summary>
    Open,

    /// <summary>The disk has no room for its files; it is opened when there is some.</summary>
    AwaitingRoom,

    /// <summary>It failed, and is opened again after a pause.</summary>
    Restarting,

    /// <summary>It does not serve again before the node is restarted.</summary>
    Offline,

    /// <summary>Its actor has ended.</summary>
    Stopped,
}

/// <summary>What a replica has become by the controller's word, once it has carried that out.</summary>
internal enum ReplicaRole : byte
{
    None,
    Leader,
    Follower,
}

/// <summary>What a replica is to the rest of its node at one moment. The replica alone makes the next one; everybody reads it through <see cref="Partition"/>.</summary>
/// <param name="Image">The newest word of the controller that the replica has heard.</param>
/// <param name="Validation">How batches of producers are checked.</param>
internal sealed record PartitionStanding(PartitionImage Image, TopicConfig Config, ValidationOptions Validation)
{
    public ReplicaPhase Phase { get; init; }

    public ReplicaRole Role { get; init; }

    /// <summary>Gets the mirroring metadata that belongs to the image; null if the topic has never been a mirror.</summary>
    public MirrorAssignment? Mirror { get; init; }

    /// <summary>The replica's actor; nobody until it runs.</summary>
    public IActorRef Replica { get; init; } = ActorRefs.Nobody;

    /// <summary>Publishes its view with each append; null while it is not open.</summary>
    public PartitionLog? Log { get; init; }

    /// <summary>Why the replica cannot serve although it should; null while all is well.</summary>
    public string? Failure { get; init; }

    /// <summary>The copy that is made to move the replica into another data directory; null when it stays.</summary>
    public ReplicaMove? Move { get; init; }

    /// <summary>Null unless it leads others.</summary>
    public FollowerLogEnds? Followers { get; init; }

    /// <summary>The answer to requests that come while the replica is not open.</summary>
    public ReplicaError Refusal => Phase switch
    {
        ReplicaPhase.Offline => ReplicaError.Offline,
        ReplicaPhase.AwaitingRoom => ReplicaError.DiskFull,
        _ => ReplicaError.NotLeader,
    };

    public static PartitionStanding Of(PartitionImage image, TopicConfig config) => new(image, config, ValidationConfigs.From(config));

    public PartitionStanding With(TopicConfig config) => this with { Config = config, Validation = ValidationConfigs.From(config) };

    /// <summary>The same without a log.</summary>
    public PartitionStanding Closed(ReplicaPhase phase, string? failure) =>
        this with { Phase = phase, Failure = failure, Role = ReplicaRole.None, Log = null, Move = null, Followers = null };
}
