using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ClusterSnapshot = ActorBroker.Client.ClusterSnapshot;

namespace ActorBroker.Mirroring.Following;

/// <summary>The mirrors that a link would create, and why it omits other topics that it selects.</summary>
internal sealed record MirrorTopicPlan(List<NewMirrorTopic> Create, List<string> Warnings)
{
    /// <inheritdoc cref="ServiceFollowing.Hints"/>
    public IReadOnlyList<string> Hints { get; init; } = [];

    /// <summary>Gets the scope from which a preview was planned.</summary>
    public LinkScope? Scope { get; init; }
}

/// <summary>Creates a link's mirrors, and follows their partition counts and settings. The steps return their warnings.</summary>
internal sealed class MirrorTopicSync(FollowingSession session)
{
    /// <summary>Keeps a command with its settings well below the size limit of messages between nodes.</summary>
    private const int TopicsPerRequest = 100;

    private readonly ClusterLink link = session.Link;

    /// <summary>Gets the warnings that a promotion of the named local topics must wait for, because it would lose records.</summary>
    public List<(string Topic, string Warning)> Blockers { get; } = [];

    /// <summary>Gets why this cluster cannot tier topics; null if it can.</summary>
    private string? TieringProblem => session.Context.BrokerOptions.Tiering.IsEnabled ? session.Image.TieringProblem : "Set tiering.store.";

    public async Task<MirrorTopicPlan> PlanAsync(ClusterSnapshot source, CancellationToken cancellation)
    {
        var plan = new MirrorTopicPlan([], await session.Services.SelectAsync(source, cancellation).ConfigureAwait(false));
        var image = session.Image;
        var missing = MirrorTopicPlanner.Missing(image, link, session.Scope, source.Topics.Values).ToList();
        var echoes = missing is []
            ? []
            : await session.Catalog.LoadMirrorsOfAsync(
                session.Context.Cluster.ClusterId, id => session.Image.FindTopic(new TopicId(id)) is not null, cancellation)
                .ConfigureAwait(false);
        var accepted = new List<FollowedTopic>();
        foreach (var topic in missing.Where(topic => !echoes.Contains(topic.Source.Name)))
        {
            if ((MirrorTopicPlanner.ConflictOf(image, link, topic) ?? DenialOf(topic.Name)) is { } reason)
            {
                plan.Warnings.Add($"The source topic {topic.Source.Name} is not mirrored: {reason}");
            }
            else
            {
                accepted.Add(topic);
            }
        }

        foreach (var topics in accepted.Chunk(TopicsPerRequest))
        {
            var settings = await session.Catalog.LoadSettingsAsync(topics, plan.Warnings, cancellation).ConfigureAwait(false);
            plan.Create.AddRange(topics.Where(topic => settings.ContainsKey(topic.Source.Name))
                .Select(topic => Define(topic, settings[topic.Source.Name], plan.Warnings)));
        }

        return plan;
    }

    public async Task<List<string>> SyncAsync(ClusterSnapshot source, CancellationToken cancellation)
    {
        var existing = MirrorTopicPlanner.Existing(session.Image, link, source.Topics).Where(IsFollowed).ToList();
        var (create, warnings) = await PlanAsync(source, cancellation).ConfigureAwait(false);
        await session.Services.PrepareAsync(cancellation).ConfigureAwait(false);
        create = await PinStartsAsync(create, warnings, cancellation).ConfigureAwait(false);
        await CreateAsync(create, warnings, cancellation).ConfigureAwait(false);
        foreach (var topics in existing.Chunk(TopicsPerRequest))
        {
            await AddPartitionsAsync(topics, warnings, cancellation).ConfigureAwait(false);
            await UpdateSettingsAsync(topics, warnings, cancellation).ConfigureAwait(false);
        }

        return warnings;
    }

    /// <summary>Adds the source's log start offsets, so that every later leader can tell them from a retention gap.</summary>
    private async Task<List<NewMirrorTopic>> PinStartsAsync(
        List<NewMirrorTopic> mirrors, List<string> warnings, CancellationToken cancellation)
    {
        var starts = await session.Catalog.LoadStartsAsync(
            mirrors.SelectMany(SourcesOf), session.Context.Options.StatusTimeoutMs, cancellation).ConfigureAwait(false);
        var isKnown = mirrors.ToLookup(mirror => SourcesOf(mirror).All(starts.ContainsKey));
        foreach (var mirror in isKnown[false])
        {
            warnings.Add($"The source topic {mirror.SourceName} is not mirrored yet: not all of its partitions have a responding leader.");
            Blockers.Add((mirror.Topic.Name, warnings[^1]));
        }

        return [.. isKnown[true].Select(mirror => mirror with { SourceStarts = [.. SourcesOf(mirror).Select(id => starts[id])] })];

        static IEnumerable<TopicPartition> SourcesOf(NewMirrorTopic mirror) =>
            Enumerable.Range(0, mirror.Topic.Partitions).Select(index => new TopicPartition(mirror.SourceName, index));
    }

    private async Task CreateAsync(List<NewMirrorTopic> mirrors, List<string> warnings, CancellationToken cancellation)
    {
        var widest = mirrors.Select(static mirror => mirror.Topic.Partitions).DefaultIfEmpty(1).Max();
        var fitting = session.Context.BrokerOptions.Topics.MaxPartitionsPerRequest / widest;
        foreach (var chunk in mirrors.Chunk(Math.Clamp(fitting, 1, TopicsPerRequest)))
        {
            var command = new CreateMirrorTopics(link.Id, [.. chunk]);
            foreach (var topic in (await session.AskControllerAsync<CreateTopicsReply>(command, cancellation).ConfigureAwait(false)).Topics)
            {
                if (topic.Verdict.IsOk)
                {
                    session.Record($"created the mirror {topic.Name} with {topic.Partitions} partition(s)");
                }
                else if (topic.Verdict.Error == MetadataError.InvalidConfig
                    && chunk.First(one => one.Topic.Name == topic.Name) is var owned && owned.Topic.Configs.ContainsKey(TopicOwner.Setting))
                {
                    // A controller of an earlier release does not know owners.
                    var unowned = owned.Topic with { Configs = owned.Topic.Configs.Remove(TopicOwner.Setting) };
                    await CreateAsync([owned with { Topic = unowned }], warnings, cancellation).ConfigureAwait(false);
                }
                else if (session.FindMirror(topic.Name) is null)
                {
                    warnings.Add($"Failed to create the mirror {topic.Name}: {topic.Verdict.Message}");
                }
            }
        }
    }

    private async Task AddPartitionsAsync(FollowedTopic[] topics, List<string> warnings, CancellationToken cancellation)
    {
        foreach (var topic in topics.Where(LacksPartitions))
        {
            if (!Allows(AclOperation.Alter, topic.Name))
            {
                warnings.Add($"Failed to add partitions to {topic.Name}: the link's owner, {link.Owner}, needs Alter on the topic.");
                continue;
            }

            var command = new CreateMirrorPartitions(link.Id, [new(topic.Name, topic.Source.Partitions.Count, null)]);
            var reply = await session.AskControllerAsync<CreatePartitionsReply>(command, cancellation).ConfigureAwait(false);
            if (reply.Topics[0].Verdict.IsOk)
            {
                session.Record($"expanded the mirror {topic.Name} to {topic.Source.Partitions.Count} partitions");
            }
            else if (LacksPartitions(topic))
            {
                warnings.Add($"Failed to add partitions to {topic.Name}: {reply.Topics[0].Verdict.Message}");
            }
        }

        bool LacksPartitions(FollowedTopic topic) => session.Image.FindTopic(topic.Name)?.Partitions.Count < topic.Source.Partitions.Count;
    }

    private async Task UpdateSettingsAsync(FollowedTopic[] topics, List<string> warnings, CancellationToken cancellation)
    {
        var settings = await session.Catalog.LoadSettingsAsync(topics, warnings, cancellation).ConfigureAwait(false);
        var changes = new Dictionary<Client.ConfigResource, IReadOnlyList<Client.ConfigChange>>();
        foreach (var topic in topics.Where(IsFollowed))
        {
            var local = session.Image.ConfigOf(ConfigResource.Topic(topic.Name));
            var source = settings.GetValueOrDefault(topic.Source.Name, []);
            List<Client.ConfigChange> needed = [.. MirrorSettings.Changes(source, local), .. PlanTiering(topic, source, local, warnings)];
            if (needed.Count > 0)
            {
                changes.Add(Client.ConfigResource.Topic(topic.Name), needed);
            }
        }

        var results = await session.LocalAdmin.AlterConfigsAsync(changes, cancellation: cancellation).ConfigureAwait(false);
        foreach (var result in results.Where(static result => !result.Succeeded))
        {
            var reason = result.Message ?? result.Error.ToString();
            warnings.Add($"Failed to update the settings of {result.Item.Name} as {link.Owner}: {reason}");
            if (changes[result.Item].Any(static change => MirrorSettings.RemovesRecords(change.Name)))
            {
                Blockers.Add((result.Item.Name, warnings[^1]));
            }
        }
    }

    private IEnumerable<Client.ConfigChange> PlanTiering(
        FollowedTopic topic, SourceSetting[] source, IReadOnlyDictionary<string, string> local, List<string> warnings)
    {
        var problem = TieringProblem;
        if (problem is not null && MirrorTiering.IsWanted(source, local))
        {
            warnings.Add($"The source topic {topic.Source.Name} is tiered, but its mirror keeps all records on local disks. {problem} "
                + $"To accept this, set remote.storage.enable=false on {topic.Name}.");
        }

        return MirrorTiering.Changes(source, local, canTier: problem is null);
    }

    private NewMirrorTopic Define(FollowedTopic topic, SourceSetting[] settings, List<string> warnings)
    {
        // A partition that is being reassigned lists extra replicas.
        var sourceReplicas = topic.Source.Partitions.Min(static partition => partition.Replicas.Count);
        var defaultReplicas = ReplicationDefaults.Of(session.Context.BrokerOptions).FactorIn(session.Image);
        var replicas = MirrorTopicPlanner.ReplicasOf(session.Image, sourceReplicas, defaultReplicas);
        var tiering = PlanTiering(topic, settings, ImmutableDictionary<string, string>.Empty, warnings)
            .Select(static change => KeyValuePair.Create(change.Name, change.Value));
        var definition = new NewTopic(
            topic.Name, TopicId.NewRandom(), topic.Source.Partitions.Count, replicas,
            ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty,
            MirrorSettings.Initial(settings, sourceReplicas, replicas).SetItems(tiering).SetItems(OwnerSettingOf(topic, settings)));
        return new(definition, topic.Source.Name, new TopicId(topic.Source.TopicId));
    }

    /// <summary>A queue owns its mirror only if the link also carries its definition.</summary>
    private KeyValuePair<string, string?>[] OwnerSettingOf(FollowedTopic topic, SourceSetting[] settings)
    {
        var owner = TopicOwner.From(Array.Find(settings, static setting => setting.Name == TopicOwner.Setting)?.Value);
        if (owner is { IsQueue: true })
        {
            var isCarried = session.Scope.CarriesQueues && topic.Name == topic.Source.Name;
            return [new(TopicOwner.Setting, (isCarried ? owner : TopicOwner.Copy).Text)];
        }

        return owner == TopicOwner.Copy || owner == TopicOwner.None ? [new(TopicOwner.Setting, owner.Text)] : [];
    }

    private bool IsFollowed(FollowedTopic topic) => session.FindMirror(topic.Name)?.State is MirrorState.Mirroring or MirrorState.Promoting;

    private string? DenialOf(string topic) => Allows(AclOperation.Write, topic)
        && (Allows(AclOperation.Create, topic) || LinkOwner.AllowsOnCluster(session.Context, link, AclOperation.Create))
            ? null
            : $"the link's owner, {link.Owner}, needs Create and Write on the topic {topic}.";

    private bool Allows(AclOperation operation, string topic) => LinkOwner.Allows(session.Context, link, operation, topic);
}
