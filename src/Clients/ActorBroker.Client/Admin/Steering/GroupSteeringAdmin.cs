using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Pauses, resumes and moves groups while their consumers run; see <see cref="KafkaAdmin.Steering"/>.</summary>
/// <remarks>
/// The operations need AlterConfigs on the group. They wait for the members without a limit, so pass a token that expires. A cancelled
/// operation leaves a state that <see cref="DescribeAsync"/> returns, and the same call finishes it.
/// </remarks>
public sealed partial class GroupSteeringAdmin
{
    private readonly KafkaAdmin admin;
    private readonly ClusterClient cluster;

    internal GroupSteeringAdmin(KafkaAdmin admin, ClusterClient cluster)
    {
        this.admin = admin;
        this.cluster = cluster;
    }

    /// <summary>Returns a group's pause and unfinished move; null if it has neither. It needs only Describe on the group.</summary>
    /// <exception cref="KafkaException">The group does not exist, or the broker cannot steer groups.</exception>
    public async Task<GroupSteering?> DescribeAsync(string groupId, CancellationToken cancellation = default) =>
        (await new SteeringChannel(cluster, groupId, null, cancellation).SendAsync(SteeringAction.Describe, PartitionSelection.None)
            .ConfigureAwait(false)).Steering;

    /// <summary>Takes partitions from a group, and waits until its members have given them up and their commits are stored.</summary>
    /// <remarks>A durable queue is the share group with its topic's name. Its consumers keep the messages that they have.</remarks>
    /// <param name="partitions">Null for all, including those that the group gets later.</param>
    /// <param name="progress">Receives what the operation is waiting for.</param>
    /// <returns>All partitions that are now paused.</returns>
    /// <exception cref="KafkaException">The group or a partition does not exist, or the members cannot be steered safely.</exception>
    public async Task<PartitionSelection> PauseAsync(
        string groupId, PartitionSelection? partitions = null, IProgress<string>? progress = null, CancellationToken cancellation = default)
    {
        var channel = new SteeringChannel(cluster, groupId, progress, cancellation);
        partitions ??= PartitionSelection.All;
        var status = await channel.SendAsync(SteeringAction.Pause, partitions).ConfigureAwait(false);
        if (status.IsShared)
        {
            return PausedIn(status);
        }

        return PausedIn(await channel.WaitAsync(partitions, latest =>
            !partitions.Except(PausedIn(latest)).IsEmpty ? throw Invalid($"Another command has resumed group {groupId}.")
            : latest.Obstacle is { } obstacle ? throw Invalid($"Group {groupId} is paused, but its consumers may still read: {obstacle}.")
            : latest.ReleaseBlocker).ConfigureAwait(false));
    }

    /// <summary>Returns partitions to a group, and waits until its members have them. It cancels their unfinished move.</summary>
    /// <inheritdoc cref="PauseAsync" path="/param"/>
    /// <returns>The partitions that stay paused.</returns>
    /// <exception cref="KafkaException">The group or a partition does not exist.</exception>
    public async Task<PartitionSelection> ResumeAsync(
        string groupId, PartitionSelection? partitions = null, IProgress<string>? progress = null, CancellationToken cancellation = default)
    {
        var channel = new SteeringChannel(cluster, groupId, progress, cancellation);
        partitions ??= PartitionSelection.All;
        var status = await channel.SendAsync(SteeringAction.Resume, partitions).ConfigureAwait(false);
        if (status is { IsAssigned: false, Obstacle: null })
        {
            await new LiveMove(channel, groupId).WaitUntilAssignedAsync(partitions).ConfigureAwait(false);
        }

        return PausedIn(status);
    }

    /// <summary>
    /// Pauses partitions, sets their offsets, and waits until the members have them again. It needs Describe on the topics.
    /// </summary>
    /// <param name="partitions">Null for all partitions in which the group has offsets.</param>
    /// <param name="target">A shift applies to the offsets that the members commit as they give up their partitions.</param>
    /// <param name="progress">Receives what the operation is waiting for.</param>
    /// <exception cref="KafkaException">The group, a partition or an offset does not exist, or the group cannot be steered.</exception>
    public Task<IReadOnlyList<OffsetMove>> ResetOffsetsAsync(
        string groupId, IReadOnlyCollection<TopicPartition>? partitions, OffsetTarget target, IProgress<string>? progress = null,
        CancellationToken cancellation = default) =>
        CreateReset(groupId, partitions, target, target.Describe()).RunAsync(progress, cancellation);

    /// <summary>Pauses partitions, sets each to its own offset, and waits until the members have them again.</summary>
    /// <inheritdoc cref="ResetOffsetsAsync"/>
    public Task<IReadOnlyList<OffsetMove>> SetOffsetsAsync(
        string groupId, IReadOnlyDictionary<TopicPartition, long> offsets, IProgress<string>? progress = null,
        CancellationToken cancellation = default) =>
        CreateReset(groupId, offsets).RunAsync(progress, cancellation);

    /// <param name="description">Identifies the target across runs, which a time before now would not.</param>
    internal LiveReset CreateReset(
        string groupId, IReadOnlyCollection<TopicPartition>? partitions, OffsetTarget target, string description) =>
        new(admin, cluster, groupId, partitions, _ => target, description);

    internal LiveReset CreateReset(string groupId, IReadOnlyDictionary<TopicPartition, long> offsets)
    {
        var sum = offsets.Aggregate(0L, static (sum, offset) => unchecked(sum + (offset.Value * (offset.Key.Partition + 1))));
        return new(
            admin, cluster, groupId, [.. offsets.Keys], partition => OffsetTarget.At(offsets[partition]), $"to given offsets ({sum:x})");
    }

    private static PartitionSelection PausedIn(SteeringStatus status) => status.Steering?.Paused ?? PartitionSelection.None;

    private static KafkaException Invalid(string message) => new(ErrorCode.InvalidRequest, message);
}
