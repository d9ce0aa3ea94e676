using System.Text.RegularExpressions;
using ActorBroker.Metadata;
using ActorBroker.Mirroring.Switching;
using ActorBroker.Model;
using ActorBroker.Protocol;
using static ActorBroker.Mirroring.Admin.ClusterLinkCall;
using ClusterLinkDescription = ActorBroker.Client.ClusterLinkDescription;
using ClusterLinkKeys = ActorBroker.Client.ClusterLinkKeys;
using ClusterLinkRequest = ActorBroker.Client.ClusterLinkRequest;
using ClusterLinkResult = ActorBroker.Client.ClusterLinkResult;
using KafkaAdmin = ActorBroker.Client.KafkaAdmin;
using KafkaException = ActorBroker.Client.KafkaException;
using MirrorPartitionOutcome = ActorBroker.Client.MirrorPartitionOutcome;
using MirrorTopicDescription = ActorBroker.Client.MirrorTopicDescription;
using OffsetSpec = ActorBroker.Client.OffsetSpec;

namespace ActorBroker.Mirroring.Admin;

/// <summary>
/// One reverse call on the old source: fence the topics, promote the other cluster if it still mirrors, truncate, and mirror.
/// Each call continues from the metadata of both clusters. Nothing runs in the background, because only the operator can accept a loss.
/// </summary>
internal sealed class MirrorReversal(MirroringContext context, MirrorSurvey survey, ClusterLinkEditor editor, ClusterLinkCall call)
{
    private readonly List<string> warnings = [];

    public async Task<ClusterLinkResult> RunAsync()
    {
        var known = context.Cluster.Image.FindClusterLink(call.Name);

        // A new link creates no topics until the existing ones are reversed.
        var link = editor.Edit(known ?? new(Guid.NewGuid(), call.Name, new("", ".*"), "") { IsSwitched = true }, call);
        using var source = new SourceProbe(context, link);
        link = await editor.PinSourceAsync(link, source, call.Cancellation).ConfigureAwait(false);
        var remote = await FindRemoteAsync(link, source).ConfigureAwait(false);
        link = known is null ? editor.Edit(link with { Settings = SettingsLike(remote) }, call) : link;
        var topics = Plan(link, remote);
        var outcomes = await PreviewAsync(topics).ConfigureAwait(false);
        await PromoteRemoteAsync(source, topics, dryRun: true).ConfigureAwait(false);
        AddWarnings(remote, topics, outcomes);

        List<string> names = [.. Select(remote).Select(static topic => topic.SourceName)];
        MirrorCommand save = known is null ? new CreateClusterLink(link) : new AlterClusterLink(link);
        if (call.Request.DryRun)
        {
            await context.ApplyAsync(save with { ValidateOnly = true }, call.Cancellation).ConfigureAwait(false);
            return new(names, outcomes, [], warnings);
        }

        DemandApproval(outcomes, topics);
        await context.ApplyAsync(save, call.Cancellation).ConfigureAwait(false);
        await context.ApplyAsync(link, topics.Select(static topic => topic.Local.MoveTo(MirrorState.Fenced)), call.Cancellation)
            .ConfigureAwait(false);
        return await CompleteAsync(link, source, topics, new(names, outcomes, [], warnings)).ConfigureAwait(false);
    }

    private static string PrefixOf(ClusterLinkDescription remote) => remote.Settings.GetValueOrDefault(ClusterLinkKeys.Prefix) ?? "";

    /// <summary>Returns the other link's patterns and limits. Its address and credentials are for the opposite direction.</summary>
    private static ClusterLinkSettings SettingsLike(ClusterLinkDescription remote)
    {
        var settings = ClusterLinkSettingsText.Apply(ClusterLinkSettingsText.Defaults, remote.Settings);
        var topics = settings.Prefix.Length == 0 ? settings.Topics : $"{Regex.Escape(settings.Prefix)}(?:{settings.Topics})";
        return settings with { Source = "", Properties = ClusterLinkProperties.Empty, Prefix = "", Topics = topics };
    }

    private async Task<ClusterLinkResult> CompleteAsync(
        ClusterLink link, SourceProbe source, List<ReversedTopic> topics, ClusterLinkResult preview)
    {
        var leaders = (await survey.GatherAsync(link, call.Cancellation).ConfigureAwait(false)).Leaders;
        List<string> Unfenced() =>
        [
            .. topics.SelectMany(static topic => topic.Local.Partitions)
                .Where(id => leaders.GetValueOrDefault(id) is not { UncommittedRecords: 0 })
                    .Select(static id => $"{id} is becoming read-only."),
        ];

        var pending = Unfenced() is { Count: > 0 } unfenced
            ? unfenced
            : await PromoteRemoteAsync(source, topics, dryRun: false).ConfigureAwait(false);
        if (pending.Count > 0)
        {
            return preview with { Pending = pending };
        }

        var remote = await FindRemoteAsync(link, source).ConfigureAwait(false);
        topics = Plan(link, remote);
        if (Unfenced().Count > 0 || !topics.TrueForAll(static topic => topic is { IsSwitched: true, Local.State: MirrorState.Fenced }))
        {
            return preview with { Pending = ["The topics of the other cluster are changing."] };
        }

        // Producers may have written between the preview and the fence.
        var outcomes = topics.SelectMany(static topic => topic.Local.Partitions, (topic, id) => topic.OutcomeOf(id, leaders[id].EndOffset))
            .ToList();
        DemandApproval(outcomes, topics);
        await StartMirroringAsync(source, remote, topics).ConfigureAwait(false);
        foreach (var lost in outcomes.Where(static outcome => outcome.LostRecords > 0))
        {
            SwitchTrace.Discarding(context.Log, link.Name, lost.SwitchOffset, lost.SourceEndOffset - 1, lost.Topic, lost.Partition);
        }

        return preview with { Partitions = outcomes };
    }

    private async Task StartMirroringAsync(SourceProbe source, ClusterLinkDescription remote, List<ReversedTopic> topics)
    {
        var ids = (await source.QueryAsync(token => source.Admin.ListTopicsAsync(cancellation: token), call.Cancellation)
            .ConfigureAwait(false))
            .ToDictionary(static topic => topic.Name, static topic => new TopicId(topic.TopicId));
        var changes = topics.ConvertAll(topic => ids.TryGetValue(topic.Remote.Name, out var id)
            ? topic.StartMirroring(id)
            : throw Rejected($"Topic '{topic.Remote.Name}' no longer exists on the other cluster."));
        var link = call.LinkIn(context.Cluster.Image);

        // A fail-back may find none of the other cluster's producers in the logs, and may be unable to ask it.
        var floor = SwitchRules.ProducerIdFloorAbove(remote.ProducerIdFloor, link.Id);
        await context.ApplyAsync(new RaiseProducerIdFloor(floor), call.Cancellation).ConfigureAwait(false);
        await new SchemaReversal(context, remote).StartAsync(link, source, ids, topics, call.Cancellation).ConfigureAwait(false);
        var followsNewTopics = !link.IsSwitched || (call.IsForWholeLink && PrefixOf(remote).Length == 0);
        await context.ApplyAsync(new AlterClusterLink(link with { IsPaused = false, IsSwitched = !followsNewTopics }), call.Cancellation)
            .ConfigureAwait(false);
        await context.ApplyAsync(link, changes, call.Cancellation).ConfigureAwait(false);
    }

    private async Task<ClusterLinkDescription> FindRemoteAsync(ClusterLink link, SourceProbe source)
    {
        var links = await source.QueryAsync(source.Admin.Links.ListAsync, call.Cancellation).ConfigureAwait(false);
        return links.FirstOrDefault(remote => remote.Name == link.Name && remote.SourceClusterId == context.Cluster.ClusterId)
            ?? throw Rejected($"The cluster at {link.Settings.Source} has no link '{link.Name}' that mirrors this cluster. "
                + "Send --reverse to the old source, and set --source to the cluster that takes over.");
    }

    private IEnumerable<MirrorTopicDescription> Select(ClusterLinkDescription remote) =>
        call.Select(remote.Topics, static topic => topic.SourceName).Where(topic => !new SchemaReversal(context, remote).Replaces(topic));

    /// <summary>Returns the selected topics that are not reversed yet.</summary>
    private List<ReversedTopic> Plan(ClusterLink link, ClusterLinkDescription remote)
    {
        var image = context.Cluster.Image;
        var topics = Select(remote).Select(topic => ReversedTopic.Find(image, topic)).OfType<ReversedTopic>().ToList();
        foreach (var topic in topics)
        {
            call.Demand(AclOperation.Delete, topic.Local.Name);
            if (topic.ProblemFor(link) is { } problem)
            {
                throw Rejected($"Topic '{topic.Local.Name}' cannot be reversed: {problem}.");
            }
        }

        return topics.FindAll(static topic => !topic.IsDone);
    }

    private async Task<List<MirrorPartitionOutcome>> PreviewAsync(List<ReversedTopic> topics)
    {
        using var local = new KafkaAdmin(context.LocalClientOptions(call.Caller));
        var specs = topics.SelectMany(static topic => topic.Local.Partitions).ToDictionary(static id => id, static _ => OffsetSpec.Latest);
        var ends = (await local.ListOffsetsAsync(specs, cancellation: call.Cancellation).ConfigureAwait(false)).ToDictionary(
            static end => end.Partition,
            static end =>
                end.Error == ErrorCode.None ? end.Offset : throw new KafkaException(end.Error, $"{end.Partition} is unavailable."));
        return [.. topics.SelectMany(static topic => topic.Local.Partitions, (topic, id) => topic.OutcomeOf(id, ends[id]))];
    }

    /// <summary>Promotes the topics that the other cluster still mirrors, and returns what it is waiting for.</summary>
    private async Task<IReadOnlyList<string>> PromoteRemoteAsync(SourceProbe source, List<ReversedTopic> topics, bool dryRun)
    {
        if (topics.TrueForAll(static topic => topic.IsSwitched))
        {
            return [];
        }

        var request = new ClusterLinkRequest(call.Name)
        {
            Topics = call.IsForWholeLink ? null : string.Join('|', topics.Select(static topic => Regex.Escape(topic.Remote.Name))),
            WaitMs = Math.Min(call.Request.WaitMs, context.Options.StatusTimeoutMs / 2),
            DryRun = dryRun,
        };
        var result = await source.QueryAsync(
            token => source.Admin.Links.ChangeAsync(ClusterLinkAction.Promote, request, token), call.Cancellation).ConfigureAwait(false);
        warnings.AddRange([.. result.Warnings.Select(static warning => $"On the other cluster: {warning}").Except(warnings)]);
        return [.. result.Pending.Select(static reason => $"On the other cluster: {reason}")];
    }

    private void AddWarnings(ClusterLinkDescription remote, List<ReversedTopic> topics, List<MirrorPartitionOutcome> outcomes)
    {
        if (topics.Count == 0)
        {
            warnings.Add("This cluster has no writable topics to reverse. To change direction again, send --reverse to the other cluster.");
        }

        if (PrefixOf(remote).Length > 0)
        {
            warnings.Add("The link has a prefix, so only its existing topics are mirrored back.");
        }

        if (topics.Exists(topic => topic.Local.Name == context.BrokerOptions.Registry.Topic && topic.Remote.Name != topic.Local.Name))
        {
            warnings.Add("The other cluster has its own schemas, and they are not mirrored back. This cluster decodes records that use "
                + "them with the wrong schema. First run 'actorbroker features --upgrade --feature mirror.version=2' here.");
        }

        if (outcomes.Exists(static outcome => outcome.LostRecords > 0))
        {
            warnings.Add("The discarded offsets are reused for other records. Reset the groups of this cluster that have read them.");
        }
    }

    private void DemandApproval(List<MirrorPartitionOutcome> outcomes, List<ReversedTopic> topics)
    {
        var lost = outcomes.Sum(static outcome => outcome.LostRecords);
        if (lost > call.Request.MaxLostRecords)
        {
            var isFenced = topics.Exists(static topic => topic.Local.State == MirrorState.Fenced);
            throw Rejected(
                $"Reversing discards {lost} records that only this cluster has, but {call.Request.MaxLostRecords} were accepted. "
                + "Nothing was discarded. Stop this cluster's producers, and run --reverse again to review the records."
                + (isFenced ? " The topics stay read-only until then, or until --resume." : ""));
        }
    }
}
