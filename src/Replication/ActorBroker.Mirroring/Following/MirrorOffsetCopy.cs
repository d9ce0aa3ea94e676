using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Mirroring.Following;

/// <param name="Skipped">Why the offsets of some groups were not copied.</param>
internal sealed record OffsetCopyReport(IReadOnlyList<string> Skipped);

/// <summary>One pass that copies group offsets from a link's source.</summary>
/// <param name="finalTopics">The local topics of a switch, for which any failure throws; null for a periodic pass.</param>
internal sealed class MirrorOffsetCopy(FollowingSession session, IReadOnlySet<string>? finalTopics)
{
    private readonly ConcurrentQueue<string> skipped = new();
    private Dictionary<TopicPartition, long> startOffsets = [];
    private Dictionary<TopicPartition, long> endOffsets = [];
    private KafkaException? failure;

    private bool IsFinal => finalTopics is not null;

    public async Task<OffsetCopyReport> RunAsync(CancellationToken cancellation)
    {
        (await session.Services.BeforeOffsetCopyAsync(IsFinal, cancellation).ConfigureAwait(false)).ForEach(skipped.Enqueue);
        if (session.Link.Settings.Groups == "")
        {
            return new([.. skipped]);
        }

        var groups = await LoadGroupsAsync(cancellation).ConfigureAwait(false);
        var partitions = groups.SelectMany(static group => group.Offsets).Select(static offset => offset.Partition).Distinct()
            .Where(IsAvailable).ToList();
        startOffsets = await ListOffsetsAsync(partitions, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        endOffsets = await ListOffsetsAsync(partitions, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        var remaining = new ConcurrentQueue<GroupPositions>(groups);
        await Task.WhenAll(session.CommittersFor(groups.Count).Select(async client =>
        {
            while (remaining.TryDequeue(out var group))
            {
                await CopyAsync(client, group, cancellation).ConfigureAwait(false);
            }
        })).ConfigureAwait(false);
        return IsFinal && failure is not null ? throw failure : new([.. skipped.Distinct().Order(StringComparer.Ordinal)]);
    }

    /// <summary>Returns the source's groups with their offsets for the mirrors, by local topic name.</summary>
    private async Task<List<GroupPositions>> LoadGroupsAsync(CancellationToken cancellation)
    {
        var source = await session.Catalog.LoadAsync(cancellation).ConfigureAwait(false);
        var names = MirrorTopicPlanner.Existing(session.Image, session.Link, source.Topics)
            .Where(topic => finalTopics?.Contains(topic.Name) != false)
            .ToLookup(static topic => topic.Source.Name, static topic => topic.Name);
        if (finalTopics?.Except(names.SelectMany(static local => local)).FirstOrDefault() is { } missing)
        {
            Fail(missing, new(ErrorCode.UnknownTopicOrPartition, "the source does not list the topic"));
        }

        var groups = names.Count == 0
            ? []
            : await SourceGroups.LoadAsync(session, source, IsFinal ? names.Contains : null, Fail, cancellation).ConfigureAwait(false);
        return [.. groups.Select(group => group with { Offsets = [.. group.Offsets.SelectMany(Rename)] })
            .Where(static group => group.Offsets.Count > 0)];

        IEnumerable<CommittedOffset> Rename(CommittedOffset offset) => names[offset.Partition.Topic]
            .Select(name => offset with { Partition = new(name, offset.Partition.Partition) }).Where(local => Accepts(local.Partition));
    }

    /// <summary>Excludes the partitions that would fail or delay the offset lookup of all others.</summary>
    private bool IsAvailable(TopicPartition partition)
    {
        if (!LinkOwner.Allows(session.Context, session.Link, Metadata.AclOperation.Read, partition.Topic))
        {
            Fail(partition.Topic, new(ErrorCode.TopicAuthorizationFailed, $"the link's owner, {session.Link.Owner}, needs Read on it"));
            return false;
        }

        if (session.Image.FindTopic(partition.Topic)?.Partitions.ElementAtOrDefault(partition.Partition) is not { Leader.Value: >= 0 })
        {
            Fail(partition.ToString(), new(ErrorCode.LeaderNotAvailable));
            return false;
        }

        return true;
    }

    private async Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(
        List<TopicPartition> partitions, OffsetSpec spec, CancellationToken cancellation)
    {
        // The client does not reload a topic for a partition that it does not know.
        if (partitions.Exists(partition => session.Local.FindTopic(partition.Topic)?.Partitions.Count <= partition.Partition))
        {
            await session.Local.RefreshAsync(cancellation).ConfigureAwait(false);
        }

        var specs = partitions.ToDictionary(static partition => partition, _ => spec);
        var listed = await OffsetLookup.ListAsync(session.Local, specs, readCommitted: false, cancellation).ConfigureAwait(false);
        foreach (var failed in listed.Where(static one => one.Error != ErrorCode.None))
        {
            Fail(failed.Partition.ToString(), new(failed.Error));
        }

        return listed.Where(static one => one.Error == ErrorCode.None).ToDictionary(static one => one.Partition, static one => one.Offset);
    }

    private async Task CopyAsync(ClusterClient client, GroupPositions group, CancellationToken cancellation)
    {
        try
        {
            var isCopied = await client.AtCoordinatorAsync(
                group.Id, CoordinatorKind.Group, (coordinator, token) => TryCommitAsync(client, coordinator, group, token), cancellation)
                .ConfigureAwait(false);
            if (!isCopied)
            {
                skipped.Enqueue($"Group {group.Id} keeps its offsets where it has consumed further in this cluster than at the source.");
            }
        }
        catch (KafkaException error)
            when (error.Error is ErrorCode.UnknownMemberId or ErrorCode.RebalanceInProgress or ErrorCode.NonEmptyGroup)
        {
            // The coordinator decides this atomically with the commit.
            skipped.Enqueue($"Group {group.Id} has members in this cluster, so its offsets are not copied.");
        }
        catch (KafkaException error)
        {
            Fail($"group {group.Id} as {session.Link.Owner}", error);
        }
    }

    /// <returns>False if the group keeps some local offsets.</returns>
    private async Task<bool> TryCommitAsync(
        ClusterClient client, BrokerConnection coordinator, GroupPositions group, CancellationToken cancellation)
    {
        var available = group.Offsets.Where(one => startOffsets.ContainsKey(one.Partition) && endOffsets.ContainsKey(one.Partition));
        var wanted = available.ToDictionary(
            static one => one.Partition, one => MirrorOffsetRules.Translate(one, startOffsets[one.Partition], endOffsets[one.Partition]));
        var local = await SourceGroups.FetchAsync(coordinator, group.Id, group.IsShare, cancellation).ConfigureAwait(false);
        var ahead = local.Where(one => wanted.TryGetValue(one.Partition, out var next) && one.Offset > next.Offset).ToList();
        var hadMembers = ahead is not [] && !group.IsShare
            && (await GroupDescriber.DescribeAsync(coordinator, group.Id, cancellation).ConfigureAwait(false)).ProtocolType != "";
        var kept = ahead.FindAll(one => session.FindMirror(one.Partition.Topic) is { } mirror
            && MirrorOffsetRules.IsLocalProgress(one, mirror.PartitionOf(one.Partition.Partition), hadMembers));
        var equal = local.Where(
            one => wanted.GetValueOrDefault(one.Partition) == new OffsetAndMetadata(one.Offset, -1, one.Metadata ?? ""));

        // The state is checked again on every attempt, because a switch may have completed since the source was read.
        var changes = wanted.ExceptBy(kept.Concat(equal).Select(static one => one.Partition), static entry => entry.Key)
            .Where(entry => Accepts(entry.Key)).ToDictionary();
        if (session.Context.Cluster.MayBeReplaced)
        {
            throw new KafkaException(ErrorCode.NotController, "this node has lost contact with the controller, and may miss a switch");
        }

        if (changes.Count > 0)
        {
            var commit = group.IsShare
                ? new ShareGroupAdmin(client).AlterOffsetsAsync(
                    group.Id, changes.ToDictionary(static entry => entry.Key, static entry => entry.Value.Offset), cancellation)
                : GroupOffsets.CommitAsync(coordinator, group.Id, GroupIdentity.None, changes, cancellation);
            foreach (var result in await commit.ConfigureAwait(false))
            {
                result.ThrowIfFailed();
            }
        }

        return kept is [];
    }

    private bool Accepts(TopicPartition partition) => MirrorOffsetRules.Accepts(session.FindMirror(partition.Topic), partition.Partition);

    private void Fail(string subject, KafkaException error)
    {
        var advice = error.IsRetriable ? "" : " Fix the cause, or exclude groups with 'links --alter --groups'.";
        var message = $"Failed to copy the offsets of {subject}: {error.Message.TrimEnd('.')}.{advice}";
        skipped.Enqueue(message);
        failure ??= new KafkaException(error.Error, message, error);
    }
}
