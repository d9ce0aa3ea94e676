using ActorBroker.Metadata;
using ActorBroker.Mirroring.Following;
using ActorBroker.Mirroring.Switching;
using ActorBroker.Model;
using static ActorBroker.Mirroring.Admin.ClusterLinkCall;
using static ActorBroker.Mirroring.Admin.ClusterLinkDescriber;
using ClusterLinkResult = ActorBroker.Client.ClusterLinkResult;
using KafkaException = ActorBroker.Client.KafkaException;
using MirrorPartitionOutcome = ActorBroker.Client.MirrorPartitionOutcome;
using OffsetSpec = ActorBroker.Client.OffsetSpec;

namespace ActorBroker.Mirroring.Admin;

/// <summary>Starts promotions and failovers, and reports their progress. The brokers complete them even if the caller is gone.</summary>
internal sealed class MirrorSwitchover(MirroringContext context, MirrorSurvey survey, LinkFollowing following)
{
    public async Task<ClusterLinkResult> PromoteAsync(ClusterLinkCall call)
    {
        var image = context.Cluster.Image;
        var (link, topics) = (call.LinkIn(image), call.TopicsIn(image));
        topics.ForEach(RejectIfReversing);
        topics.ForEach(topic => RejectIfHalted(link, topic));
        using var source = new SourceProbe(context, link);
        var warnings = new List<string>();
        var isStarted = link.IsSwitched || (link.IsPromoting && topics.Exists(static topic => topic.State == MirrorState.Promoting));
        if (topics.Exists(IsUnswitched) || (call.IsForWholeLink && !isStarted))
        {
            await StartPromotionAsync(call, link, source, warnings).ConfigureAwait(false);
        }

        (topics, var status) = await WaitAsync(call, link).ConfigureAwait(false);
        warnings = [.. warnings.Union(status.Warnings)];
        Dictionary<TopicPartition, long> ends = [];
        try
        {
            ends = await source.ListOffsetsAsync(topics, OffsetSpec.Latest, call.Cancellation).ConfigureAwait(false);
            if (call is { IsForWholeLink: true, Request.DryRun: false } && !topics.Exists(static topic => topic.Mirror.IsReadOnly))
            {
                warnings = [.. warnings.Union(await ListOmittedAsync(link, source, call.Cancellation).ConfigureAwait(false))];
            }
        }
        catch (KafkaException error)
        {
            warnings.Add(SourceProbe.ReasonOf(error));
        }

        var result = Report(call, link, topics, status, ends);
        var switched = topics.Where(static topic => !topic.Mirror.AcceptsMirrorAppends).Select(static topic => topic.Name).ToHashSet();
        warnings.AddRange(result.Partitions.Where(partition => partition.LostRecords > 0 && switched.Contains(partition.Topic))
            .Select(static partition => $"{partition.Topic}-{partition.Partition} was switched at offset {partition.SwitchOffset}, but the "
                + $"source has grown to {partition.SourceEndOffset}. Move its remaining producers to this cluster."));
        return result with { Warnings = warnings };
    }

    public async Task<ClusterLinkResult> FailOverAsync(ClusterLinkCall call)
    {
        var link = call.LinkIn(context.Cluster.Image);
        call.TopicsIn(context.Cluster.Image).ForEach(RejectIfReversing);
        if (!call.Request.DryRun)
        {
            var before = await survey.GatherAsync(link, call.Cancellation).ConfigureAwait(false);
            await StopNewTopicsAsync(call, link).ConfigureAwait(false);
            var changes = call.TopicsIn(context.Cluster.Image).Where(static topic => topic.Mirror.AcceptsMirrorAppends)
                .Select(topic => SwitchRules.Seal(
                    topic, isFailover: true, id => SwitchRules.LastSourceEnd(link, topic, id, before.Leaders.GetValueOrDefault(id))));
            await context.ApplyAsync(link, changes, call.Cancellation).ConfigureAwait(false);
        }

        var (topics, status) = await WaitAsync(call, link).ConfigureAwait(false);
        var partitions = topics.SelectMany(
            static topic => topic.Partitions,
            (topic, id) => (State: topic.StateOf(id), Leader: status.Leaders.GetValueOrDefault(id))).ToList();
        var lastContactMs = partitions.Min(static one => (long?)Math.Max(one.State.LastContactMs, one.Leader?.LastContactMs ?? 0));
        return Report(call, link, topics, status, null) with
        {
            AbortedTransactions = [.. partitions.SelectMany(static one => one.Leader?.Transactions ?? [])],
            LastContact = lastContactMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(lastContactMs.Value) : null,
            Warnings =
            [
                .. MissedRecordWarnings(link, topics),
                "Records that the source accepted after its last response are missing and not counted.",
                "Consumer groups continue at the offsets that were last copied, and may process records again.",
                "A transaction over several partitions may be committed in some of them and aborted or missing in others.",
            ],
        };
    }

    private static bool IsUnswitched(MirrorView topic) => topic.State is MirrorState.Mirroring or MirrorState.Paused;

    private static void RejectIfReversing(MirrorView topic)
    {
        if (topic.State == MirrorState.Fenced)
        {
            throw Rejected($"Topic '{topic.Name}' is being reversed. Complete that with --reverse, or cancel it with --resume.");
        }
    }

    private static void RejectIfHalted(ClusterLink link, MirrorView topic)
    {
        if (!topic.Mirror.AcceptsMirrorAppends)
        {
            return;
        }

        if (link.IsPaused)
        {
            throw Rejected($"A paused link cannot catch up. Resume it first: actorbroker links --resume --link {link.Name}");
        }

        foreach (var id in topic.Partitions)
        {
            if (topic.StateOf(id) is { StopReason: not MirrorStopReason.None } state)
            {
                throw Rejected($"{id} is stopped and cannot catch up. {state.StopMessage} Run: {RemedyOf(link, id, state.StopReason)}");
            }

            if (topic.StateOf(id).MissedFrom is { } offset)
            {
                throw Rejected($"{id} may have keys that the source deleted, because it may have missed tombstones from offset {offset}. "
                    + $"To copy it again, run: {RemedyOf(link, id, MirrorStopReason.None)}. To keep the keys, use --skip-gap instead.");
            }
        }
    }

    /// <param name="sourceEnds">The source's current end offsets; null for a failover.</param>
    private static ClusterLinkResult Report(
        ClusterLinkCall call, ClusterLink link, List<MirrorView> topics, ClusterLinkStatus status,
        Dictionary<TopicPartition, long>? sourceEnds)
    {
        var pending = topics.SelectMany(topic => PendingOf(topic, status, sourceEnds)).ToList();
        if (pending.Count == 0 && !call.Request.DryRun && topics.Exists(static topic => topic.Mirror.IsReadOnly))
        {
            pending.Add(topics.Exists(static topic => topic.Mirror.AcceptsMirrorAppends)
                ? "The mirrors have caught up. Waiting for the source's producers to stop and for the last copy of the group offsets."
                : "The topics are being opened for producers.");
        }

        var outcomes = topics.SelectMany(static topic => topic.Partitions, (topic, id) =>
        {
            var (state, leader) = (topic.StateOf(id), status.Leaders.GetValueOrDefault(id));
            var offset = Known(state.SwitchOffset) ?? leader?.EndOffset;
            var end = Known(sourceEnds?.GetValueOrDefault(id, -1) ?? -1) ?? Known(state.SourceEndOffset)
                ?? SwitchRules.LastSourceEnd(link, topic, id, leader);
            var open = state.SwitchOffset >= 0 ? state.AbortedTransactions : leader?.OpenTransactions ?? 0;
            return new MirrorPartitionOutcome(id.Topic, id.Partition, offset, end, Excess(end, offset), open);
        });
        return new([.. topics.Select(static topic => topic.Name)], [.. outcomes], pending, []);
    }

    private static IEnumerable<string> PendingOf(
        MirrorView topic, ClusterLinkStatus status, Dictionary<TopicPartition, long>? sourceEnds) =>
        topic.Mirror.AcceptsMirrorAppends && sourceEnds is not null ? SwitchRules.Blockers(topic, status.Leaders, sourceEnds)
        : topic.State == MirrorState.Sealing ? topic.Partitions.Where(id => topic.StateOf(id).SwitchOffset < 0)
            .Select(static id => $"{id} is being sealed, which needs a leader and enough in-sync replicas.")
        : topic.Partitions.Where(id => !status.Leaders.ContainsKey(id)).Select(static id => $"{id} has no responding leader.");

    private async Task StartPromotionAsync(ClusterLinkCall call, ClusterLink link, SourceProbe source, List<string> warnings)
    {
        try
        {
            await source.QueryAsync(source.Admin.DescribeClusterAsync, call.Cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error)
        {
            throw Rejected($"Promote needs the source; use --failover if it is lost. {SourceProbe.ReasonOf(error)}");
        }

        if (!call.Request.DryRun)
        {
            warnings.AddRange(await following.SyncTopicsAsync(link, call.Cancellation).ConfigureAwait(false));
            var image = context.Cluster.Image;
            var followsNewTopics = call.IsForWholeLink && !link.IsSwitched && image.LevelOf(Feature.MirrorVersion) >= 2
                && call.TopicsIn(image).Exists(static topic => topic.Mirror.AcceptsMirrorAppends);
            await (followsNewTopics
                ? context.ApplyAsync(new AlterClusterLink(link with { IsPromoting = true }), call.Cancellation)
                : StopNewTopicsAsync(call, link)).ConfigureAwait(false);
            var changes = call.TopicsIn(context.Cluster.Image).Where(IsUnswitched)
                .Select(static topic => topic.MoveTo(MirrorState.Promoting));
            await context.ApplyAsync(link, changes, call.Cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns a warning for each source topic that the link selects and has not mirrored.</summary>
    private async Task<IEnumerable<string>> ListOmittedAsync(ClusterLink link, SourceProbe source, CancellationToken cancellation)
    {
        var (missing, warnings) = await source.QueryAsync(
            token => following.PreviewAsync(link with { IsSwitched = false }, token), cancellation).ConfigureAwait(false);
        return warnings.Concat(missing.Select(static topic =>
            $"The source topic {topic.SourceName} is not mirrored, because the link was already switched. Create another link for it."));
    }

    private Task StopNewTopicsAsync(ClusterLinkCall call, ClusterLink link) => call.IsForWholeLink && !link.IsSwitched
        ? context.ApplyAsync(new AlterClusterLink(link with { IsSwitched = true, IsPromoting = false }), call.Cancellation)
        : Task.CompletedTask;

    private async Task<(List<MirrorView> Topics, ClusterLinkStatus Status)> WaitAsync(ClusterLinkCall call, ClusterLink link)
    {
        if (call.Request is { DryRun: false, WaitMs: > 0 })
        {
            var ids = call.TopicsIn(context.Cluster.Image).ConvertAll(static topic => topic.Topic.Id);
            var wait = TimeSpan.FromMilliseconds(Math.Min(call.Request.WaitMs, context.Options.StatusTimeoutMs));
            await context.Cluster.WhenAsync(image => !ids.Exists(id => image.FindMirror(id) is { IsReadOnly: true }), wait, context.Time)
                .WaitAsync(call.Cancellation).ConfigureAwait(false);
        }

        return (call.TopicsIn(context.Cluster.Image), await survey.GatherAsync(link, call.Cancellation).ConfigureAwait(false));
    }
}
