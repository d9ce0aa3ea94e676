using ActorBroker.Metadata;
using ActorBroker.Model;
using MirrorPartitionOutcome = ActorBroker.Client.MirrorPartitionOutcome;
using MirrorStateNames = ActorBroker.Client.MirrorStateNames;
using MirrorTopicDescription = ActorBroker.Client.MirrorTopicDescription;

namespace ActorBroker.Mirroring.Switching;

/// <summary>The pure decisions that turn a source topic into a mirror of its former mirror.</summary>
/// <param name="Remote">The former mirror, as the other cluster describes it.</param>
internal sealed record ReversedTopic(MirrorView Local, MirrorTopicDescription Remote)
{
    /// <summary>Gets whether the other cluster has switched. Otherwise it is promoted first, and nothing is lost.</summary>
    public bool IsSwitched => Remote.State == MirrorStateNames.Writable;

    /// <summary>Gets whether an earlier call has reversed the topic.</summary>
    public bool IsDone => Local.Mirror.AcceptsMirrorAppends;

    /// <summary>Returns null if this cluster does not have the topic.</summary>
    public static ReversedTopic? Find(ClusterImage image, MirrorTopicDescription remote) => image.FindTopic(remote.SourceName) is { } topic
        ? new(new(topic, image.FindMirror(topic.Id) ?? new(topic.Id, Guid.Empty, topic.Name, TopicId.Zero, MirrorState.Stopped)), remote)
        : null;

    /// <summary>Returns why the topic cannot be reversed; null if it can.</summary>
    public string? ProblemFor(ClusterLink link) => Local switch
    {
        { Mirror.IsReadOnly: true } when Local.Mirror.LinkId != link.Id => "it is a mirror of another link",
        _ when IsDone => null,
        { State: MirrorState.Sealing } => "it is being switched here. Try again when that is complete",
        _ when Remote.State == MirrorStateNames.ReadOnly => "the other cluster is reversing it. Cancel that there with --resume",
        _ when Local.Topic.Id.Value != Remote.SourceTopicId => "it was recreated here after it was mirrored. Delete it here first",
        _ when IsSwitched && Local.Topic.Partitions.Count > Remote.Partitions.Count =>
            $"it has {Local.Topic.Partitions.Count} partitions here. Add the missing partitions on the other cluster first",
        _ => null,
    };

    /// <summary>Returns what a partition with this end offset gives up.</summary>
    public MirrorPartitionOutcome OutcomeOf(TopicPartition id, long end) => IsSwitched
        ? new(id.Topic, id.Partition, SwitchOffsetOf(id), end, Math.Max(0, end - SwitchOffsetOf(id)), 0)
        : new(id.Topic, id.Partition, end, end, 0, 0);

    /// <summary>Returns the change that truncates the fenced topic and starts mirroring.</summary>
    public MirrorChange StartMirroring(TopicId remoteId) => new(Local.Topic.Id, MirrorState.Fenced, MirrorState.Mirroring)
    {
        SourceName = Remote.Name,
        SourceId = remoteId,
        Partitions =
        [
            .. Local.Partitions.Select(id =>
                new MirrorPartitionChange(id.Partition, Local.StateOf(id), MirrorPartition.Initial) { TruncateTo = SwitchOffsetOf(id) }),
        ],
    };

    // A partition that was added after the switch shares no records.
    private long SwitchOffsetOf(TopicPartition id) => Remote.Partitions[id.Partition].SwitchOffset ?? 0;
}
