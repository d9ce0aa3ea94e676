using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>
/// A command about cluster links. Unless stated otherwise, it applies completely or not at all, and the reply is a
/// <see cref="VerdictReply"/>. A failed compare-and-set is <see cref="MetadataError.InvalidUpdateVersion"/>, and an unknown link
/// is <see cref="MetadataError.ResourceNotFound"/>. Older controllers do not know these commands, so the sender first checks
/// <see cref="ClusterImage.MirroringProblem"/>.
/// </summary>
internal abstract record MirrorCommand : ControllerCommand
{
    public bool ValidateOnly { get; init; }
}

internal sealed record CreateClusterLink(ClusterLink Link) : MirrorCommand;

/// <summary>Replaces a link, if its revision is still that of <paramref name="Link"/>.</summary>
internal sealed record AlterClusterLink(ClusterLink Link) : MirrorCommand;

/// <summary>Deletes a link whose mirrors are all stopped or deleted.</summary>
internal sealed record DeleteClusterLink(Guid LinkId) : MirrorCommand;

internal sealed record NewMirrorTopic(NewTopic Topic, string SourceName, TopicId SourceId)
{
    /// <summary>Gets the source's log start offsets by partition, which become <see cref="MirrorPartition.SkipTo"/>.</summary>
    public ImmutableArray<long> SourceStarts { get; init; } = [];
}

/// <summary>Creates topics that are mirrors from the start, each independently. The reply is a <see cref="CreateTopicsReply"/>.</summary>
internal sealed record CreateMirrorTopics(Guid LinkId, ImmutableArray<NewMirrorTopic> Topics) : MirrorCommand;

/// <summary>Adds partitions to mirrors, each independently. The reply is a <see cref="CreatePartitionsReply"/>.</summary>
internal sealed record CreateMirrorPartitions(Guid LinkId, ImmutableArray<MorePartitions> Topics) : MirrorCommand;

/// <summary>Changes the states of a link's topics and partitions.</summary>
internal sealed record AlterMirrors(Guid LinkId, ImmutableArray<MirrorChange> Topics) : MirrorCommand;

/// <summary>
/// A change to one topic. Mirroring, Paused and Promoting lead to each other and to Sealing, then Stopped. Stopped leads to Fenced,
/// and Fenced to Mirroring or back to Stopped. A change of writer raises the leader epochs.
/// </summary>
/// <param name="Expected">The current state. A topic that was never a mirror counts as Stopped.</param>
/// <param name="State">The next state; equal to <paramref name="Expected"/> to change only partitions or the source.</param>
internal sealed record MirrorChange(TopicId Topic, MirrorState Expected, MirrorState State)
{
    /// <summary>Gets the new source topic name; null to keep it. Fencing defaults to the local name.</summary>
    public string? SourceName { get; init; }

    /// <summary>Gets the source topic id to pin; null to keep it.</summary>
    public TopicId? SourceId { get; init; }

    /// <summary>Gets the new <see cref="MirrorTopic.IsFailover"/>; null to keep it.</summary>
    public bool? IsFailover { get; init; }

    public ImmutableArray<MirrorPartitionChange> Partitions { get; init; } = [];
}

/// <summary>Replaces a partition's state, if it still equals <paramref name="Expected"/>.</summary>
/// <param name="Value">The next state. The controller maintains its epochs and its truncation offset.</param>
internal sealed record MirrorPartitionChange(int Index, MirrorPartition Expected, MirrorPartition Value)
{
    /// <summary>Gets the leader epoch in which a leader reports the change; null for a change by an operator.</summary>
    public LeaderEpoch? LeaderEpoch { get; init; }

    /// <summary>Gets the offset to truncate to in a new leader epoch; null for no truncation.</summary>
    public long? TruncateTo { get; init; }
}

/// <summary>Makes every producer id that a broker assigns after applying this change at least <paramref name="Floor"/>.</summary>
internal sealed record RaiseProducerIdFloor(long Floor) : MirrorCommand;
