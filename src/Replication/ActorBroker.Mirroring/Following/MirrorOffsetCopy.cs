using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Mirroring.Following;

/// <param name="Skipped">Why the offsets of some groups were not copied.</param>
internal sealed record OffsetCopyReport(IReadOnlyList<string> Skipped);

/// <summary>One pass that copies the offsets and settings of groups from a link's source.</summary>
/// <param name="finalTopics">The local topics of a switch, for which any failure throws; null for a periodic pass.</param>
internal sealed class MirrorOffsetCopy(FollowingSession session, CopiedGroups copied, IReadOnlySet<string>? finalTopics)
{
    private const int RenewalsPerRetention = 100;

    private readonly ConcurrentQueue<string> skipped = new();
    private readonly ConcurrentDictionary<TopicPartition, (TopicId Mirror, SharePosition Position)> queues = new();
    private Dictionary<TopicPartition, long> startOffsets = [];
    private Dictionary<TopicPartition, long> endOffsets = [];
    private KafkaException? failure;
    private bool hasRetriableFailure;

    private bool IsFinal => finalTopics is not null;

    public async Task<OffsetCopyReport> RunAsync(CancellationToken cancellation)
    {
        (await session.Services.BeforeOffsetCopyAsync(IsFinal, cancellation).ConfigureAwait(false)).ForEach(skipped.Enqueue);
        if (session.Link.Settings.Groups == "" && !session.Scope.CarriesQueues)
        {
            return new([.. skipped]);
        }

        var source = await session.Catalog.LoadAsync(cancellation).ConfigureAwait(false);
        var names = SelectTopics(source);
        if (names.Count == 0)
        {
            return Report();
        }

        var listed = await SourceGroups.LoadAsync(session, source, IsFinal ? names.Contains : null, Fail, cancellation)
            .ConfigureAwait(false);
        var isSourceAvailable = !hasRetriableFailure;
        List<GroupPositions> groups =
        [
            .. listed.Select(group => group with { Offsets = [.. group.Offsets.SelectMany(Rename)] })
                .Where(static group => group.Offsets.Count > 0),
        ];
        var settings = new MirrorGroupSettings(session, copied, IsFinal);
        await RunStepAsync("copy the group settings", settings.CopyAsync(groups, listed, cancellation)).ConfigureAwait(false);
        await CopyAllAsync(source, groups, cancellation).ConfigureAwait(false);
        if (!queues.IsEmpty)
        {
            await RunStepAsync("copy the queues' progress", CopyQueuesAsync(source, cancellation)).ConfigureAwait(false);
        }

        if (isSourceAvailable)
        {
            var origins = names.SelectMany(static topic => topic, static (topic, local) => (local, topic.Key)).ToDictionary();
            var stale = new StaleOffsets(session, copied, listed, id => Accepts(id) ? origins.GetValueOrDefault(id.Topic) : null);
            await RunStepAsync("remove stale offsets", stale.RemoveAsync(IsFinal, cancellation)).ConfigureAwait(false);
        }

        return Report();

        IEnumerable<CommittedOffset> Rename(CommittedOffset offset) => names[offset.Partition.Topic]
            .Select(name => offset with { Partition = new(name, offset.Partition.Partition) }).Where(local => Accepts(local.Partition));
    }

    private static bool HasMembers(ErrorCode error) =>
        error is ErrorCode.UnknownMemberId or ErrorCode.RebalanceInProgress or ErrorCode.NonEmptyGroup;

    private OffsetCopyReport Report() =>
        IsFinal && failure is not null ? throw failure : new([.. skipped.Distinct().Order(StringComparer.Ordinal)]);

    /// <summary>Returns the local names of the mirrors by source name.</summary>
    private ILookup<string, string> SelectTopics(ClusterSnapshot source)
    {
        var names = MirrorTopicPlanner.Existing(session.Image, session.Link, source.Topics)
            .Where(topic => finalTopics?.Contains(topic.Name) != false)
            .ToLookup(static topic => topic.Source.Name, static topic => topic.Name);
        if (finalTopics?.Except(names.SelectMany(static local => local)).FirstOrDefault() is { } missing)
        {
            Fail(missing, new(ErrorCode.UnknownTopicOrPartition, "the source does not list the topic"));
        }

        return names;
    }

    /// <summary>A step that fails does not affect the offsets. A promotion waits for it unless the error is permanent.</summary>
    private async Task RunStepAsync(string activity, Task<List<string>> step)
    {
        try
        {
            (await step.ConfigureAwait(false)).ForEach(skipped.Enqueue);
        }
        catch (KafkaException error)
        {
            var message = $"Failed to {activity}: {error.Message}";
            skipped.Enqueue(message);
            failure ??= error.IsRetriable ? new KafkaException(error.Error, message, error) : null;
        }
    }

    private async Task CopyAllAsync(ClusterSnapshot source, List<GroupPositions> groups, CancellationToken cancellation)
    {
        var partitions = groups.SelectMany(static group => group.Offsets).Select(static offset => offset.Partition).Distinct()
            .Where(IsAvailable).ToList();
        startOffsets = await ListOffsetsAsync(partitions, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        endOffsets = await ListOffsetsAsync(partitions, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        var remaining = new ConcurrentQueue<GroupPositions>(groups.Select(group => group with
        {
            Offsets = [.. group.Offsets.Where(one => startOffsets.ContainsKey(one.Partition) && endOffsets.ContainsKey(one.Partition))],
        }));
        await Task.WhenAll(session.CommittersFor(groups.Count).Select(async client =>
        {
            while (remaining.TryDequeue(out var group))
            {
                await CopyAsync(client, source, group, cancellation).ConfigureAwait(false);
            }
        })).ConfigureAwait(false);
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

    private Task CopyAsync(ClusterClient client, ClusterSnapshot source, GroupPositions group, CancellationToken cancellation)
    {
        var copy = group.IsShare
            ? TryCopyShareAsync(client, new ShareGroupCopy(session, source, group.Id), group, cancellation)
            : client.AtCoordinatorAsync(
                group.Id, CoordinatorKind.Group, (coordinator, token) => TryCommitAsync(coordinator, group, token), cancellation);
        return ReportAsync(group, copy);
    }

    private async Task ReportAsync(GroupPositions group, Task<bool> copy)
    {
        try
        {
            if (!await copy.ConfigureAwait(false))
            {
                skipped.Enqueue($"Group {group.Id} keeps its offsets where it has consumed further in this cluster than at the source.");
            }
        }
        catch (KafkaException error) when (HasMembers(error.Error) || (group.IsShare && error.Error == ErrorCode.FencedLeaderEpoch))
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
    private async Task<bool> TryCommitAsync(BrokerConnection coordinator, GroupPositions group, CancellationToken cancellation)
    {
        var wanted = group.Offsets.ToDictionary(
            static one => one.Partition, one => MirrorOffsetRules.Translate(one, startOffsets[one.Partition], endOffsets[one.Partition]));
        var local = await SourceGroups.FetchAsync(coordinator, group.Id, isShare: false, cancellation).ConfigureAwait(false);
        var ahead = local.Where(one => wanted.TryGetValue(one.Partition, out var next) && one.Offset > next.Offset).ToList();
        var hadMembers = ahead is not []
            && (await GroupDescriber.DescribeAsync(coordinator, group.Id, cancellation).ConfigureAwait(false)).ProtocolType != "";
        var kept = ahead.FindAll(one => session.FindMirror(one.Partition.Topic) is { } mirror
            && MirrorOffsetRules.IsLocalProgress(one, mirror.PartitionOf(one.Partition.Partition), hadMembers));
        var equal = local.Where(one => wanted.GetValueOrDefault(one.Partition) == new OffsetAndMetadata(one.Offset, -1, one.Metadata ?? ""))
            .Select(static one => one.Partition).ToHashSet();
        var changes = Admit(wanted.ExceptBy(kept.Select(static one => one.Partition), static entry => entry.Key)
            .Where(entry => !equal.Contains(entry.Key) || NeedsRenewal(group.Id, entry.Key)));
        var results = changes.Count == 0
            ? []
            : await GroupOffsets.CommitAsync(coordinator, group.Id, GroupIdentity.None, changes, cancellation).ConfigureAwait(false);

        // The offsets of a group with members do not expire.
        foreach (var result in results.Where(result => !HasMembers(result.Error) || !equal.Contains(result.Item)))
        {
            result.ThrowIfFailed();
        }

        foreach (var partition in changes.Keys)
        {
            copied.Commits[(group.Id, partition)] = session.Context.Time.GetTimestamp();
        }

        return kept is [];
    }

    /// <returns>False if the group keeps some local progress.</returns>
    private async Task<bool> TryCopyShareAsync(
        ClusterClient client, ShareGroupCopy progress, GroupPositions group, CancellationToken cancellation)
    {
        var wanted = await progress.ReadAsync(group.Offsets, id => (startOffsets[id], endOffsets[id]), cancellation).ConfigureAwait(false);
        if (IsFinal && progress.Inexact is [var first, ..])
        {
            skipped.Enqueue($"Share group {group.Id} may receive acknowledged records again in {progress.Inexact.Count} partition(s), "
                + $"such as {first}. To copy single acknowledgements, the link's user needs ClusterAction at the source.");
        }

        var queue = new TopicPartition(group.Id, 0);
        if (!IsFinal && session.Scope.IsQueueGroup(group.Id) && session.FindMirror(group.Id) is { } mirror
            && wanted.Remove(queue, out var held))
        {
            queues[queue] = (mirror.Id, held);
        }

        return wanted.Count == 0 || await TryWriteShareAsync(client, progress, group, wanted, cancellation).ConfigureAwait(false);
    }

    /// <summary>Writes the queues' progress of this pass or of an earlier one, and returns the warnings.</summary>
    private async Task<List<string>> CopyQueuesAsync(ClusterSnapshot source, CancellationToken cancellation)
    {
        var covered = await session.QueueProgress.OfferAsync(session, new(queues), cancellation).ConfigureAwait(false) ?? [];
        var current = covered.Where(entry => queues.TryGetValue(entry.Key, out var now) && now.Mirror == entry.Value.Mirror).ToList();
        var clients = session.CommittersFor(current.Count);
        await Task.WhenAll(clients.Select(async (client, lane) =>
        {
            foreach (var (queue, (_, read)) in current.Where((_, index) => index % clients.Count == lane))
            {
                var position = SharePosition.Of(read.StartOffset, read.Records, startOffsets[queue], endOffsets[queue]);
                var group = new GroupPositions(queue.Topic, IsShare: true, []);
                var copy = TryWriteShareAsync(client, new(session, source, group.Id), group, new() { [queue] = position }, cancellation);
                await ReportAsync(group, copy).ConfigureAwait(false);
            }
        })).ConfigureAwait(false);
        return session.QueueProgress.Lagging is [var first, ..]
            ? [$"The queues' acknowledgements wait for the mirror of {first}, which is behind. A failover would repeat their messages."]
            : [];
    }

    /// <returns>False if the group keeps some local progress.</returns>
    private async Task<bool> TryWriteShareAsync(
        ClusterClient client, ShareGroupCopy progress, GroupPositions group, Dictionary<TopicPartition, SharePosition> wanted,
        CancellationToken cancellation)
    {
        var local = await client.AtCoordinatorAsync(
            group.Id, CoordinatorKind.Group, (coordinator, token) => SourceGroups.FetchAsync(coordinator, group.Id, isShare: true, token),
            cancellation).ConfigureAwait(false);
        var keeps = false;
        foreach (var (partition, start, _, _, _) in local.Where(one => wanted.ContainsKey(one.Partition)))
        {
            var (next, earlier) = (wanted[partition], copied.Shares.GetValueOrDefault((group.Id, partition)));
            var isAhead = start > next.StartOffset && start > earlier?.StartOffset && start <= endOffsets[partition];
            if (isAhead || (start == next.StartOffset && next == (earlier ?? new SharePosition(start, []))))
            {
                keeps |= isAhead;
                copied.Shares.TryAdd((group.Id, partition), next);
                wanted.Remove(partition);
            }
        }

        if (Admit(wanted) is { Count: > 0 } changes)
        {
            await progress.WriteAsync(client, changes, cancellation).ConfigureAwait(false);
            foreach (var (partition, position) in changes)
            {
                copied.Shares[(group.Id, partition)] = position;
            }
        }

        return !keeps;
    }

    /// <summary>Checks the state again on every attempt, because a switch may have completed since the source was read.</summary>
    private Dictionary<TopicPartition, T> Admit<T>(IEnumerable<KeyValuePair<TopicPartition, T>> changes) =>
        session.Context.Cluster.MayBeReplaced
            ? throw new KafkaException(ErrorCode.NotController, "this node has lost contact with the controller, and may miss a switch")
            : changes.Where(entry => Accepts(entry.Key)).ToDictionary();

    /// <summary>The source does not report when a group last committed, so an offset that it still has counts as fresh.</summary>
    private bool NeedsRenewal(string group, TopicPartition partition) =>
        IsFinal || !copied.Commits.TryGetValue((group, partition), out var at)
        || session.Context.Time.GetElapsedTime(at).TotalMilliseconds
            >= session.Context.BrokerOptions.Groups.OffsetsRetentionMs / RenewalsPerRetention;

    private bool Accepts(TopicPartition partition) => MirrorOffsetRules.Accepts(session.FindMirror(partition.Topic), partition.Partition);

    private void Fail(string subject, KafkaException error)
    {
        var advice = error.IsRetriable ? "" : " Fix the cause, or exclude groups with 'links --alter --groups'.";
        var message = $"Failed to copy the offsets of {subject}: {error.Message.TrimEnd('.')}.{advice}";
        skipped.Enqueue(message);
        hasRetriableFailure |= error.IsRetriable;
        failure ??= new KafkaException(error.Error, message, error);
    }
}
