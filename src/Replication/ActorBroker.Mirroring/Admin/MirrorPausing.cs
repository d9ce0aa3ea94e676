using ActorBroker.Metadata;
using ActorBroker.Mirroring.Following;
using ActorBroker.Mirroring.Switching;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using static ActorBroker.Mirroring.Admin.ClusterLinkCall;
using ClusterLinkResolution = ActorBroker.Client.ClusterLinkResolution;
using ClusterLinkResult = ActorBroker.Client.ClusterLinkResult;
using MirrorPartitionOutcome = ActorBroker.Client.MirrorPartitionOutcome;
using OffsetSpec = ActorBroker.Client.OffsetSpec;

namespace ActorBroker.Mirroring.Admin;

/// <summary>Pauses and resumes links and topics, cancels pending switches, and resolves stopped partitions.</summary>
internal sealed class MirrorPausing(MirroringContext context, MirrorSurvey survey)
{
    public async Task<ClusterLinkResult> PauseAsync(ClusterLinkCall call)
    {
        var image = context.Cluster.Image;
        var (link, topics) = (call.LinkIn(image), call.TopicsIn(image).FindAll(static topic => topic.Mirror.AcceptsMirrorAppends));
        if (topics.Find(static topic => topic.State == MirrorState.Promoting) is { } promoting)
        {
            throw Rejected($"Topic '{promoting.Name}' is being promoted. Cancel that first: actorbroker links --resume --link {link.Name}");
        }

        MirrorCommand command = call.IsForWholeLink
            ? new AlterClusterLink(link with { IsPaused = true })
            : new AlterMirrors(link.Id, [.. topics.Select(static topic => topic.MoveTo(MirrorState.Paused))]);
        await context.ApplyAsync(command with { ValidateOnly = call.Request.DryRun }, call.Cancellation).ConfigureAwait(false);
        return new([.. topics.Select(static topic => topic.Name)], [], [], []);
    }

    public Task<ClusterLinkResult> ResumeAsync(ClusterLinkCall call) =>
        call.Request is { Resolution: ClusterLinkResolution.Retry, Partition: null } ? ContinueAsync(call) : ResolveAsync(call);

    private static IEnumerable<TopicPartition> StoppedPartitionsOf(MirrorView topic) =>
        topic.Partitions.Where(id => topic.Mirror.AcceptsMirrorAppends && topic.StateOf(id).StopReason != MirrorStopReason.None);

    /// <summary>Returns the partitions that are stopped or may have missed tombstones.</summary>
    private static IEnumerable<TopicPartition> UnresolvedPartitionsOf(MirrorView topic) => topic.Partitions.Where(
        id => topic.Mirror.AcceptsMirrorAppends && topic.StateOf(id) is not { StopReason: MirrorStopReason.None, MissedFrom: null });

    private static MirrorPartitionChange Restart(MirrorView topic, TopicPartition id) =>
        new(id.Partition, topic.StateOf(id), topic.StateOf(id).Resumed());

    /// <summary>Skipping the gaps of a whole link must not also accept the missed tombstones of its other topics.</summary>
    private static bool Resolves(ClusterLinkResolution resolution, MirrorStopReason reason, bool isForWholeLink) =>
        (resolution, reason, isForWholeLink) is (ClusterLinkResolution.SkipGap, MirrorStopReason.None, false) || (resolution, reason)
        is (ClusterLinkResolution.Retry, not MirrorStopReason.None)
        or (ClusterLinkResolution.SkipGap, MirrorStopReason.RetentionGap)
        or (ClusterLinkResolution.Truncate, MirrorStopReason.SourceTruncated or MirrorStopReason.TopicRecreated
            or MirrorStopReason.TopicDeleted or MirrorStopReason.MissedMarker or MirrorStopReason.None);

    private async Task<ClusterLinkResult> ContinueAsync(ClusterLinkCall call)
    {
        var image = context.Cluster.Image;
        var link = call.LinkIn(image);
        var topics = call.TopicsIn(image).FindAll(static topic => topic.State is not (MirrorState.Sealing or MirrorState.Stopped));
        var tooLate = call.TopicsIn(image).ExceptBy(topics.Select(static topic => topic.Name), static topic => topic.Name).ToList()
            is [var first, ..] switched
            ? $"{switched.Count} topic(s), such as '{first.Name}', are already switched to this cluster, which --resume cannot undo."
            : null;
        if (tooLate is not null && topics.Count == 0 && !(link.IsPaused && call.IsForWholeLink))
        {
            throw Rejected(tooLate);
        }

        if (link.IsPaused && !call.IsForWholeLink)
        {
            throw Rejected($"The whole link is paused. Resume it with: actorbroker links --resume --link {link.Name}");
        }

        if (!call.Request.DryRun)
        {
            var changes = topics.Select(static topic => topic.State == MirrorState.Fenced
                ? topic.MoveTo(MirrorState.Stopped)
                : topic.MoveTo(MirrorState.Mirroring)
                    with { Partitions = [.. StoppedPartitionsOf(topic).Select(id => Restart(topic, id))] });
            await context.ApplyAsync(link, changes, call.Cancellation).ConfigureAwait(false);
            if (call.IsForWholeLink)
            {
                // The reverse of a link with a prefix cannot name new topics, so it stays switched.
                var follows = topics.Exists(
                    topic => topic.Mirror.AcceptsMirrorAppends && topic.Name == link.Settings.Prefix + topic.Mirror.SourceName);
                var resumed = link with { IsPaused = false, IsPromoting = false, IsSwitched = link.IsSwitched && !follows };
                await context.ApplyAsync(new AlterClusterLink(resumed), call.Cancellation).ConfigureAwait(false);
            }
        }

        var cancelled = topics.Select(static topic => topic.State switch
        {
            MirrorState.Promoting => $"This cancels the promotion of '{topic.Name}'.",
            MirrorState.Fenced => $"This cancels the reversal of '{topic.Name}', which accepts producers again. "
                + "Resume the link on the other cluster too, and check that the topic is not writable there.",
            _ => null,
        });
        return new(
            [.. topics.Select(static topic => topic.Name)],
            [.. topics.SelectMany(StoppedPartitionsOf)
                .Select(static id => new MirrorPartitionOutcome(id.Topic, id.Partition, null, null, 0, 0))],
            [], [.. cancelled.Append(tooLate).OfType<string>()]);
    }

    private async Task<ClusterLinkResult> ResolveAsync(ClusterLinkCall call)
    {
        var (image, resolution) = (context.Cluster.Image, call.Request.Resolution);
        var link = call.LinkIn(image);
        using var source = new SourceProbe(context, link);
        var status = await survey.GatherAsync(link, call.Cancellation).ConfigureAwait(false);
        var (changes, outcomes) = (new List<MirrorChange>(), new List<MirrorPartitionOutcome>());
        var (warnings, recreated) = (new List<string>(), new List<string>());
        var problem = "None of the selected partitions is stopped.";
        foreach (var topic in call.TopicsIn(image))
        {
            var isResolved = UnresolvedPartitionsOf(topic).Where(id => (call.Request.Partition ?? id.Partition) == id.Partition)
                .ToLookup(id => Resolves(resolution, topic.StateOf(id).StopReason, call.IsForWholeLink));
            foreach (var id in isResolved[false].Take(1))
            {
                var reason = topic.StateOf(id).StopReason;
                problem = reason == MirrorStopReason.None
                    ? $"{id} may have missed tombstones. To keep the deleted keys, name the topic with --topic {topic.Name}."
                    : $"{id} stopped for another reason. Run: {ClusterLinkDescriber.RemedyOf(link, id, reason)}";
            }

            if (isResolved.Contains(true))
            {
                var change = await PlanAsync(call, source, topic, [.. isResolved[true]]).ConfigureAwait(false);
                changes.Add(change);
                outcomes.AddRange(change.Partitions.Select(edit => OutcomeOf(topic, edit, status)));
                recreated.AddRange(change.SourceId is null ? [] : [topic.Name]);
                warnings.AddRange(resolution != ClusterLinkResolution.SkipGap ? [] : isResolved[true].Select(
                    id => topic.StateOf(id).StopReason == MirrorStopReason.None
                        ? $"{id} keeps the keys whose tombstones it missed, and no longer reports them."
                        : "The local records before the gap are deleted, as on the source."));
            }
        }

        var command = changes.Count > 0 ? new AlterMirrors(link.Id, [.. changes]) : throw Rejected(problem);

        // The offsets go first, because only a partition that is still stopped lets the operator repeat the command.
        foreach (var name in call.Request.DryRun ? [] : recreated)
        {
            using var admin = new Client.KafkaAdmin(context.LocalClientOptions(CallerIdentity.Node));
            warnings.AddRange(await StaleOffsets.RemoveAllAsync(admin, name, call.Cancellation).ConfigureAwait(false));
        }

        await context.ApplyAsync(command with { ValidateOnly = call.Request.DryRun }, call.Cancellation).ConfigureAwait(false);
        return new([.. outcomes.Select(static outcome => outcome.Topic).Distinct()], outcomes, [], [.. warnings.Distinct()]);
    }

    private static MirrorPartitionOutcome OutcomeOf(MirrorView topic, MirrorPartitionChange edit, ClusterLinkStatus status)
    {
        var end = status.Leaders.GetValueOrDefault(new(topic.Name, edit.Index))?.EndOffset;
        var lost = edit.TruncateTo is { } to ? ClusterLinkDescriber.Excess(end, to) : ClusterLinkDescriber.Excess(edit.Value.SkipTo, end);
        return new(topic.Name, edit.Index, edit.TruncateTo ?? end, null, lost, 0);
    }

    private static async Task<MirrorChange> PlanAsync(ClusterLinkCall call, SourceProbe source, MirrorView topic, TopicPartition[] stopped)
    {
        var change = topic.MoveTo(topic.State);
        if (call.Request.Resolution == ClusterLinkResolution.Retry)
        {
            return change with { Partitions = [.. stopped.Select(id => Restart(topic, id))] };
        }

        call.Demand(AclOperation.Delete, topic.Name);
        if (call.Request.Resolution == ClusterLinkResolution.SkipGap)
        {
            // Retention may have widened the gap since the partition stopped.
            var starts = await source.ListOffsetsAsync([topic], OffsetSpec.Earliest, call.Cancellation).ConfigureAwait(false);
            var skips = stopped.Select(id => Restart(topic, id) with
            {
                Value = topic.StateOf(id) is { StopReason: MirrorStopReason.None } running
                    ? running with { MissedFrom = null }
                    : new MirrorPartition { SkipTo = Math.Max(topic.StateOf(id).StopOffset, starts.GetValueOrDefault(id)) },
            });
            return change with { Partitions = [.. skips] };
        }

        var truncations = stopped.Select(
            id => Restart(topic, id) with { TruncateTo = topic.StateOf(id).MissedFrom is null ? topic.StateOf(id).StopOffset : 0 });
        change = stopped.Any(id => topic.StateOf(id).StopReason is MirrorStopReason.TopicRecreated or MirrorStopReason.TopicDeleted)
            ? await PlanRecreationAsync(call, source, topic).ConfigureAwait(false)
            : change with { Partitions = [.. truncations] };

        // An emptied partition starts where the source starts now, like a new mirror.
        var repinned = topic with { Mirror = topic.Mirror with { SourceId = change.SourceId ?? topic.Mirror.SourceId } };
        var origins = change.Partitions.Any(static edit => edit.TruncateTo == 0)
            ? await source.ListOffsetsAsync([repinned], OffsetSpec.Earliest, call.Cancellation).ConfigureAwait(false)
            : [];
        var edits = change.Partitions.Select(edit => edit with
        {
            Value = new() { SkipTo = edit.TruncateTo == 0 ? origins.GetValueOrDefault(new(topic.Name, edit.Index), -1) : -1 },
        });
        return change with { Partitions = [.. edits] };
    }

    private static async Task<MirrorChange> PlanRecreationAsync(ClusterLinkCall call, SourceProbe source, MirrorView topic)
    {
        var name = topic.Mirror.SourceName;
        var found = await source.QueryAsync(token => source.Admin.DescribeTopicsAsync([name], token), call.Cancellation)
            .ConfigureAwait(false);
        var problem = found[0].Error != ErrorCode.None ? $"is not available ({found[0].Error.KafkaName()}). Fail over to keep its records"
            : found[0].Partitions.Count < topic.Topic.Partitions.Count
                ? $"has fewer partitions than before. Delete '{topic.Name}' here, and the link creates it again"
            : call.Request.Partition is not null && topic.Topic.Partitions.Count > 1
                ? "was recreated, so all of its partitions must be truncated. Leave out --partition"
            : null;
        return problem is not null ? throw Rejected($"Source topic '{name}' {problem}.") : topic.MoveTo(topic.State) with
        {
            SourceId = new TopicId(found[0].TopicId),
            Partitions = [.. topic.Partitions.Select(id => Restart(topic, id) with { TruncateTo = 0 })],
        };
    }
}
