using System.Collections.Immutable;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Settings, and what a changed one means for partitions.</summary>
internal sealed class ConfigDecisions(ControllerOptions options, PartitionRules partitions)
{
    /// <summary>The longest string that DescribeConfigs can return.</summary>
    private const int MaxValueBytes = short.MaxValue;

    public ControllerReply Decide(Draft draft, AlterConfigs command)
    {
        var events = new List<ConfigChanged>();
        var replies = ImmutableArray.CreateBuilder<(ConfigResource, Verdict)>();
        foreach (var group in command.Resources.GroupBy(resource => resource.Resource))
        {
            var verdict = group.Count() > 1
                ? new Verdict(MetadataError.InvalidRequest, "Each resource must appear at most once.")
                : TryAlter(draft.Image, command, group.First(), events);
            replies.Add((group.Key, verdict));
        }

        if (!command.ValidateOnly)
        {
            var modes = draft.Image.Modes;
            var isOfOwner = events.ToLookup(static change => IsOwnerSetting(change.Resource, change.Name));
            draft.AddRange(isOfOwner[false]);
            foreach (var change in isOfOwner[true])
            {
                OwnerRules.Apply(draft, change);
            }

            BrokerModeRules.OnChanged(draft, modes, partitions);
            ApplyRules(draft, events);
            DiscardRemoteData(draft, events);
        }

        return new AlterConfigsReply(replies.ToImmutable());
    }

    /// <summary>
    /// A topic that allows unclean elections gets leaders where it has none. A smaller <c>min.insync.replicas</c> ends the eligibility of
    /// replicas that the high watermark may now leave behind.
    /// </summary>
    private void ApplyRules(Draft draft, IEnumerable<ConfigChanged> changes)
    {
        var changed = changes.Where(change => change.Name is PartitionRules.MinIsrConfig or PartitionRules.UncleanElectionConfig).Select(change => change.Resource).ToHashSet();
        if (changed.Count == 0)
        {
            return;
        }

        foreach (var (topic, partition) in PartitionRules.Where(draft.Image, partition => partition.Leader == NodeId.None || !partition.Elr.IsEmpty))
        {
            if (changed.Contains(ConfigResource.AllBrokers) || changed.Contains(ConfigResource.Topic(topic.Name)))
            {
                draft.Add(partitions.Change(draft, topic, partition).Build());
            }
        }
    }

    private void DiscardRemoteData(Draft draft, IEnumerable<ConfigChanged> changes)
    {
        var switches = changes.Where(static change => change is
        {
            Resource.Type: ConfigResourceType.Topic,
            Name: TopicConfigNames.RemoteStorageEnable or TopicConfigNames.RemoteLogDeleteOnDisable,
        });
        foreach (var topic in switches.Select(static change => change.Resource).Distinct())
        {
            if (new TieredTopicRules(options, draft.Image, topic.Name, draft.Image.ConfigOf(topic)).DiscardsRemoteData)
            {
                TieringDecisions.Discard(draft, draft.Image.Topics[topic.Name].Id);
            }
        }
    }

    private Verdict TryAlter(ClusterImage image, AlterConfigs command, ResourceEdits edits, List<ConfigChanged> events)
    {
        var resource = edits.Resource;
        var isForEncryption = EncryptionLedger.IsPlanned(command, edits);
        if (!isForEncryption && ResourceProblem(image, resource) is { } missing)
        {
            return missing;
        }

        if (edits.Edits.GroupBy(edit => edit.Name).Any(group => group.Count() > 1))
        {
            return new Verdict(MetadataError.InvalidRequest, "Error due to duplicate config keys");
        }

        var before = image.ConfigOf(resource);
        if (edits.Expected?.FirstOrDefault(one => before.GetValueOrDefault(one.Key) != one.Value) is { Key: { } changed })
        {
            return new Verdict(MetadataError.InvalidUpdateVersion,
                $"{changed} does not have the expected value: another client has changed it.");
        }

        if (isForEncryption)
        {
            events.AddRange(edits.Edits.Select(edit => new ConfigChanged(resource, edit.Name, edit.Value)));
            return Verdict.Ok;
        }

        // A tool that replaces all settings does not mean to end a broker's mode.
        var changes = edits.Replace
            ? before.Keys.Except(edits.Edits.Select(edit => edit.Name)).Where(static name => !BrokerModes.IsConfig(name))
                .Select(name => new ConfigChanged(resource, name, null)).ToList()
            : [];
        foreach (var edit in edits.Edits)
        {
            var verdict = NewValue(resource, before.GetValueOrDefault(edit.Name), edit, out var value);
            if (!verdict.IsOk)
            {
                return verdict;
            }

            value = BrokerModes.IsConfig(edit.Name) ? BrokerModes.Format(BrokerModes.Parse(value)) : value;
            if (value != before.GetValueOrDefault(edit.Name) || IsOwnerSetting(resource, edit.Name))
            {
                if ((SchemaValidationSupport.ProblemOf(image, edit.Name, value) ?? BrokerModeRules.ProblemOf(image, edit.Name, value)
                    ?? ProblemOfMqttRules(image, edit.Name, value) ?? ProblemOfPause(image, edit.Name, value)
                    ?? OwnerRules.LevelProblem(image, edit.Name, value)) is { } unsupported)
                {
                    return new Verdict(MetadataError.InvalidConfig, unsupported);
                }

                changes.Add(new ConfigChanged(resource, edit.Name, value));
            }
        }

        if (resource.Type == ConfigResourceType.Topic && OwnerRules.Check(image, command, resource.Name, changes) is { } rejection)
        {
            return rejection;
        }

        if (changes.Exists(static change => change is { Resource.Type: ConfigResourceType.Topic, Name: LimitEntries.Creator })
            && CreatorRules.CheckAssignment(image, command.MayAssignCreators) is { } denial)
        {
            return denial;
        }

        if (ProblemTogether(image, resource, before, After(before, changes)) is { } problem)
        {
            return problem;
        }

        events.AddRange(changes);
        return Verdict.Ok;
    }

    /// <summary>A broker with 0.5.0 would ignore the rules, and store its messages in other topics.</summary>
    private static string? ProblemOfMqttRules(ClusterImage image, string name, string? value) =>
        name == MqttRule.Config && value is not null && image.LevelOf(Feature.ServicesVersion) < 1
            ? $"Cannot set {name} at run time before the upgrade is finalized. Raise the feature services.version to 1."
            : null;

    /// <summary>A broker with 1.0.0 would keep delivering.</summary>
    private static string? ProblemOfPause(ClusterImage image, string name, string? value) =>
        name == GroupConfigs.Paused && value is not null && image.LevelOf(Feature.ServicesVersion) < 2
            ? $"Cannot set {name} before the upgrade is finalized. Run actorbroker features finalize."
            : null;

    private static bool IsOwnerSetting(ConfigResource resource, string name) =>
        resource.Type == ConfigResourceType.Topic && OwnerRules.IsOwnerSetting(name);

    private Verdict? ProblemTogether(ClusterImage image, ConfigResource resource, ImmutableSortedDictionary<string, string> before, ImmutableSortedDictionary<string, string> after)
    {
        var ofAll = image.ConfigOf(ConfigResource.AllBrokers);
        switch (resource.Type)
        {
            case ConfigResourceType.Topic when new TieredTopicRules(options, image, resource.Name, after).Problem() is { } ofTopic:
                return new Verdict(MetadataError.InvalidConfig, ofTopic);
            case ConfigResourceType.Group:
                return options.GroupConfigProblem(after, ofAll) is { } ofGroup ? new Verdict(MetadataError.InvalidConfig, ofGroup) : null;
            case ConfigResourceType.ClientMetrics:
                return ClientMetricsConfigs.Problem(after) is { } ofMetrics ? new Verdict(ofMetrics.IsOfRequest ? MetadataError.InvalidRequest : MetadataError.InvalidConfig, ofMetrics.Message) : null;
            case ConfigResourceType.Broker:
                // What was wrong before, maybe since this controller was started with other settings than the last one, keeps nobody from changing something else.
                string? Problem(ImmutableSortedDictionary<string, string> settings) => resource == ConfigResource.AllBrokers
                    ? options.BrokerConfigsProblem(ImmutableSortedDictionary<string, string>.Empty, settings) : options.BrokerConfigsProblem(settings, ofAll);
                return Problem(after) is { } ofBroker && ofBroker != Problem(before) ? new Verdict(MetadataError.InvalidRequest, ofBroker) : null;
            default:
                return null;
        }
    }

    private static ImmutableSortedDictionary<string, string> After(ImmutableSortedDictionary<string, string> settings, IEnumerable<ConfigChanged> changes) =>
        changes.Aggregate(settings, static (settings, change) => change.Value is { } value ? settings.SetItem(change.Name, value) : settings.Remove(change.Name));

    private Verdict? ResourceProblem(ClusterImage image, ConfigResource resource)
    {
        switch (resource.Type)
        {
            case ConfigResourceType.Topic:
                return image.FindTopic(resource.Name) is null
                    ? new Verdict(MetadataError.UnknownTopic, $"The topic '{resource.Name}' does not exist.")
                    : null;
            case ConfigResourceType.Broker:
                return resource.Name == "" || (int.TryParse(resource.Name, out var id) && image.Brokers.ContainsKey(new(id)))
                    ? null
                    : new Verdict(MetadataError.InvalidRequest, $"No broker with the id '{resource.Name}' is registered.");
            case ConfigResourceType.Group:
                return resource.Name == "" ? new Verdict(MetadataError.InvalidRequest, "Default group resources are not allowed.") : null;
            case ConfigResourceType.ClientMetrics:
                return resource.Name == "" ? new Verdict(MetadataError.InvalidRequest, "Subscription name can't be empty") : null;
            default:
                return new Verdict(MetadataError.InvalidRequest, $"Settings of resource type {resource.Type} cannot be changed here.");
        }
    }

    private Verdict NewValue(ConfigResource resource, string? before, ConfigEdit edit, out string? value)
    {
        value = null;
        if (edit.Operation is ConfigOperation.Delete)
        {
            return Verdict.Ok;
        }

        if (!Enum.IsDefined(edit.Operation))
        {
            return new Verdict(MetadataError.InvalidRequest, $"Unknown operation {(sbyte)edit.Operation} for {edit.Name}.");
        }

        if (edit.Value is null)
        {
            return new Verdict(MetadataError.InvalidRequest, $"Null value not supported for {edit.Name} with operation {edit.Operation}.");
        }

        if (resource.Type == ConfigResourceType.Broker && ProblemOfScope(resource, edit.Name) is { } problemOfScope)
        {
            return problemOfScope;
        }

        var isList = resource.Type == ConfigResourceType.ClientMetrics
            ? edit.Name is ClientMetricsConfigs.Metrics or ClientMetricsConfigs.Match
            : options.IsListConfig(edit.Name);
        if (edit.Operation is ConfigOperation.Append or ConfigOperation.Subtract && !isList)
        {
            return new Verdict(MetadataError.InvalidConfig, resource.Type == ConfigResourceType.Broker
                ? $"Config value {edit.Operation.ToString().ToLowerInvariant()} is not allowed for config key: {edit.Name}"
                : $"Can't {edit.Operation.ToString().ToUpperInvariant()} to key {edit.Name} because its type is not LIST.");
        }

        value = edit.Apply(before ?? options.TopicConfigDefault(edit.Name));

        // SUBTRACT stays possible for a longer value that an earlier release stored.
        if (edit.Operation != ConfigOperation.Subtract && Encoding.UTF8.GetByteCount(value ?? "") is > MaxValueBytes and var bytes)
        {
            return new Verdict(
                MetadataError.InvalidConfig, $"The value of {edit.Name} would have {bytes} bytes, but the limit is {MaxValueBytes}.");
        }

        var (error, problem) = resource.Type switch
        {
            _ when IsOwnerSetting(resource, edit.Name) => (MetadataError.InvalidConfig, OwnerRules.ProblemOf(edit.Name, value)),
            ConfigResourceType.Topic => (MetadataError.InvalidConfig, options.TopicConfigProblem(edit.Name, value)),
            ConfigResourceType.Broker => (MetadataError.InvalidRequest, options.BrokerConfigProblem(edit.Name, value)),
            _ => (MetadataError.None, null), // all of a group's or a subscription's are looked at together
        };
        return problem is null ? Verdict.Ok : new Verdict(error, problem);
    }

    /// <summary>What is wrong with a setting for all brokers, or for one.</summary>
    private Verdict? ProblemOfScope(ConfigResource resource, string name)
    {
        if (resource == ConfigResource.AllBrokers)
        {
            return options.IsOfSingleBrokers(name)
                ? new Verdict(MetadataError.InvalidRequest, $"Cannot update these configs at default cluster level, broker id must be specified: [{name}]")
                : null;
        }

        if (BrokerModes.IsConfig(name) || name is BalancingOptions.EnabledConfig or MqttRule.Config)
        {
            return new Verdict(MetadataError.InvalidConfig, $"Broker-level {name} cannot be altered: set it for all brokers.");
        }

        // Leaders and the controller have to agree on them: the high watermark would pass replicas that are still eligible (KIP-966), and elections are the cluster's.
        return name == PartitionRules.UncleanElectionConfig || (name == PartitionRules.MinIsrConfig && options.EligibleLeaderReplicas)
            ? new Verdict(MetadataError.InvalidConfig, $"Broker-level {name} cannot be altered: set it for a topic, or for all brokers.")
            : null;
    }
}
