using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Mirroring.Following;

/// <summary>Removes the copied offsets that the source no longer has.</summary>
/// <param name="sourceNameOf">Returns the source of a local partition whose offsets this pass copies; null for other partitions.</param>
internal sealed class StaleOffsets(
    FollowingSession session, CopiedGroups copied, IReadOnlyCollection<GroupPositions> sourceGroups,
    Func<TopicPartition, string?> sourceNameOf)
{
    private readonly HashSet<string> listed = [.. sourceGroups.Select(static group => group.Id)];
    private readonly HashSet<(string Group, TopicPartition Partition)> current =
        [.. sourceGroups.SelectMany(static group => group.Offsets, static (group, offset) => (group.Id, offset.Partition))];

    /// <summary>Removes all offsets of a topic, as its deletion at the source did. Returns the warnings.</summary>
    public static async Task<List<string>> RemoveAllAsync(KafkaAdmin admin, string topic, CancellationToken cancellation)
    {
        var warnings = new List<string>();
        foreach (var (group, type, _, _) in await admin.ListGroupsAsync(cancellation: cancellation).ConfigureAwait(false))
        {
            try
            {
                if (type == "share")
                {
                    var starts = await admin.ListShareGroupOffsetsAsync(group, cancellation).ConfigureAwait(false);
                    if (starts.Any(one => one.Partition.Topic == topic))
                    {
                        (await admin.ShareGroups.DeleteOffsetsAsync(group, [topic], cancellation).ConfigureAwait(false))[0].ThrowIfFailed();
                    }
                }
                else
                {
                    var offsets = await admin.ListGroupOffsetsAsync(group, cancellation: cancellation).ConfigureAwait(false);
                    await DeleteAsync(admin, group, offsets.Where(one => one.Partition.Topic == topic), cancellation).ConfigureAwait(false);
                }
            }
            catch (KafkaException error) when (!error.IsRetriable)
            {
                warnings.Add($"Group {group} keeps its offsets in the former topic {topic}, and may skip records. "
                    + $"Stop the group and reset them. {error.Message}");
            }
        }

        return warnings;
    }

    /// <summary>Returns the warnings.</summary>
    /// <param name="checksAllGroups">Whether to look for offsets that this node does not remember copying.</param>
    public async Task<List<string>> RemoveAsync(bool checksAllGroups, CancellationToken cancellation)
    {
        var groups = copied.Commits.Keys.Where(key => IsMissing(key.Group, key.Partition)).Select(static key => (key.Group, IsShare: false))
            .ToHashSet();
        if (checksAllGroups)
        {
            var local = await session.LocalAdmin.ListGroupsAsync(cancellation: cancellation).ConfigureAwait(false);
            groups.UnionWith(local.Select(static group => (group.GroupId, group.ProtocolType == "share")));
        }

        var warnings = new List<string>();
        foreach (var (group, isShare) in groups.Where(one => session.Scope.HasGroup(one.Group)))
        {
            try
            {
                await RemoveAsync(group, isShare, warnings, cancellation).ConfigureAwait(false);
            }
            catch (KafkaException error) when (!error.IsRetriable)
            {
                warnings.Add($"Failed to remove the offsets of group {group} that the source no longer has: {error.Message}");
            }
        }

        return warnings;
    }

    private static async Task DeleteAsync(
        KafkaAdmin admin, string group, IEnumerable<CommittedOffset> offsets, CancellationToken cancellation)
    {
        if (offsets.Select(static one => one.Partition).ToList() is [_, ..] partitions)
        {
            foreach (var result in await admin.DeleteGroupOffsetsAsync(group, partitions, cancellation).ConfigureAwait(false))
            {
                result.ThrowIfFailed();
            }
        }
    }

    private static Task<IReadOnlyList<CommittedOffset>> FetchAsync(
        ClusterClient cluster, string group, bool isShare, CancellationToken cancellation) => cluster.AtCoordinatorAsync(
        group, CoordinatorKind.Group, (coordinator, token) => SourceGroups.FetchAsync(coordinator, group, isShare, token), cancellation);

    private async Task RemoveAsync(string group, bool isShare, List<string> warnings, CancellationToken cancellation)
    {
        var local = await FetchAsync(session.Local, group, isShare, cancellation).ConfigureAwait(false);
        var stale = local.Where(one => IsMissing(group, one.Partition)).ToList();
        if (stale.Count > 0 && !isShare)
        {
            var described = await session.LocalAdmin.DescribeGroupsAsync([group], cancellation).ConfigureAwait(false);
            var hadMembers = described[0].ProtocolType != "";
            stale.RemoveAll(one => session.FindMirror(one.Partition.Topic) is not { } mirror
                || MirrorOffsetRules.IsLocalProgress(one, mirror.PartitionOf(one.Partition.Partition), hadMembers));
        }

        // A local consumer without a subscription may commit exactly like the link, and a share group's progress has no origin.
        var isCopy = stale.ToLookup(one => !isShare && (listed.Contains(group) || copied.Commits.ContainsKey((group, one.Partition))));
        if (isCopy[false].FirstOrDefault() is { } kept)
        {
            warnings.Add($"Group {group} keeps offsets that the source does not have, such as {kept.Offset} in {kept.Partition}.");
        }

        var removed = isCopy.Contains(true) ? await ConfirmAsync(group, [.. isCopy[true]], cancellation).ConfigureAwait(false) : [];
        await DeleteAsync(session.LocalAdmin, group, removed, cancellation).ConfigureAwait(false);
        if (removed.Count > 0)
        {
            session.Record($"removed {removed.Count} offset(s) of group {group} that the source no longer has");
        }

        var unconfirmed = isCopy[true].Except(removed).Select(static one => one.Partition).ToHashSet();
        foreach (var key in copied.Commits.Keys.Where(key =>
            key.Group == group && IsMissing(group, key.Partition) && !unconfirmed.Contains(key.Partition)))
        {
            copied.Commits.TryRemove(key, out _);
        }
    }

    /// <summary>A listing omits hidden groups, and the deletion of a topic removes offsets that a failover needs.</summary>
    private async Task<List<CommittedOffset>> ConfirmAsync(string group, List<CommittedOffset> stale, CancellationToken cancellation)
    {
        var offsets = await FetchAsync(session.Source, group, isShare: false, cancellation).ConfigureAwait(false);
        var source = await session.Catalog.LoadAsync(cancellation).ConfigureAwait(false);
        var existing = MirrorTopicPlanner.Existing(session.Image, session.Link, source.Topics)
            .Select(static topic => topic.Name).ToHashSet();
        return stale.FindAll(one => existing.Contains(one.Partition.Topic) && sourceNameOf(one.Partition) is { } name
            && !offsets.Any(known => known.Partition == new TopicPartition(name, one.Partition.Partition)));
    }

    private bool IsMissing(string group, TopicPartition partition) =>
        sourceNameOf(partition) is { } name && !current.Contains((group, new(name, partition.Partition)));
}
