using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Protocol;
using LimitEntries = ActorBroker.Model.Configs.LimitEntries;
using TopicConfigs = ActorBroker.Model.Configs.TopicConfigs;

namespace ActorBroker.Cli.Declarations;

/// <summary>Plans the changes to topics, and has the controller validate each of them.</summary>
internal sealed class DeclaredTopicPlanner(DeclarationTarget target, ApplyPlan plan, CancellationToken cancellation)
{
    private readonly QueueTopicFinder queues = new(target, cancellation);

    private KafkaAdmin Admin => target.Admin;

    /// <summary>Returns the smallest replica count, because a partition has additional replicas while it moves.</summary>
    public static int ReplicationFactorOf(TopicDescription topic) => topic.Partitions.Min(static partition => partition.Replicas.Count);

    /// <summary>Returns a topic's own settings, without the defaults.</summary>
    public static async Task<Dictionary<string, string>> ReadConfigAsync(KafkaAdmin admin, string topic, CancellationToken cancellation)
    {
        var described = (await admin.DescribeConfigsAsync([ConfigResource.Topic(topic)], cancellation: cancellation))[0];
        KafkaException.ThrowIf(described.Error, described.Message);
        return described.Entries
            .Where(static entry => entry.Source == ConfigSource.TopicConfig || Model.DeletionProtection.IsShownBy(entry.Name, entry.Value))
            .OrderBy(static entry => entry.Name, StringComparer.Ordinal)
            .ToDictionary(static entry => entry.Name, static one => one.Value ?? "");
    }

    /// <summary>Returns the user against whose limits a topic counts, or an empty string.</summary>
    public static async Task<string> ReadCreatorAsync(KafkaAdmin admin, string topic, CancellationToken cancellation) =>
        (await admin.DescribeConfigsAsync([ConfigResource.Topic(topic)], [LimitEntries.Creator], cancellation: cancellation))[0]
        .Entries.FirstOrDefault(static entry => entry.Name == LimitEntries.Creator)?.Value ?? "";

    public async Task PlanAsync(List<DeclaredTopic> topics, Lazy<Task<ManagedTopics>> managed)
    {
        var existing = topics is [] ? [] : await Admin.DescribeTopicsAsync(topics.Select(static topic => topic.Name), cancellation);
        foreach (var (topic, found) in topics.Zip(existing))
        {
            await plan.TryAsync(topic.Line, $"topic {topic.Name}", () => PlanTopicAsync(topic, found));
        }

        await CheckCollisionsAsync(topics.Where((_, index) => existing[index].Error == ErrorCode.UnknownTopicOrPartition));
        var names = topics.Select(static topic => topic.Name).ToHashSet();
        foreach (var topic in plan.Prunes ? await Admin.ListTopicsAsync(cancellation: cancellation) : [])
        {
            if (names.Contains(topic.Name) || target.Services?.IsInternal(topic.Name) == true
                || (await managed.Value).IsInternal(topic.Name))
            {
                continue;
            }

            if ((await managed.Value).OwnerOf(topic.Name) is { } owner)
            {
                plan.Warnings.Add($"topic {topic.Name} is not declared, but is kept for {owner}.");
                continue;
            }

            if (await IsKeptForQueueAsync(topic.Name))
            {
                continue;
            }

            if (await Admin.Deletions.IsProtectedAsync(topic.Name, cancellation))
            {
                plan.Warnings.Add($"topic {topic.Name} is not declared, but is kept because it is protected against deletion.");
                continue;
            }

            plan.Add(new(PlannedAction.Delete, "topic", topic.Name, async token =>
                (await Admin.DeleteTopicsAsync([topic.Name], token))[0].ThrowIfFailed()));
        }
    }

    /// <summary>Checks new topics against each other. Only the controller knows whether its disk ignores case.</summary>
    private async Task CheckCollisionsAsync(IEnumerable<DeclaredTopic> created)
    {
        foreach (var similar in created.GroupBy(static topic => topic.Name, StringComparer.OrdinalIgnoreCase))
        {
            foreach (var (index, topic) in similar.Index().Skip(1))
            {
                await plan.TryAsync(topic.Line, $"topic {topic.Name}", async () =>
                {
                    var together = similar.Take(index + 1).Select(static one => new NewTopic(one.Name, 1, 1));
                    var results = await Admin.CreateTopicsAsync([.. together], validateOnly: true, cancellation);
                    results.First(result => result.Item.Name == topic.Name).ThrowIfFailed();
                });
            }
        }
    }

    /// <summary>Returns whether pruning must skip a topic and its settings, and adds a warning if so.</summary>
    private async Task<bool> IsKeptForQueueAsync(string topic)
    {
        var storesQueue = await queues.StoresQueueAsync(topic);
        if (storesQueue is null)
        {
            plan.Warnings.Add(
                $"topic {topic} is not pruned, because it may store a queue. Set --http-url, so that the console can be queried.");
        }

        return storesQueue != false;
    }

    private async Task PlanTopicAsync(DeclaredTopic topic, TopicDescription found)
    {
        if (found.IsInternal || Model.TopicName.IsInternal(topic.Name) || target.Services?.IsInternal(topic.Name) == true)
        {
            throw new DeclarationException(topic.Line, "the cluster manages this topic. Remove it from the file.");
        }

        if (found.Error == ErrorCode.UnknownTopicOrPartition)
        {
            var created = new NewTopic(topic.Name, topic.Partitions ?? -1, (short)(topic.ReplicationFactor ?? -1))
            {
                Configs = topic.Config.ToDictionary(static setting => setting.Key, static setting => (string?)setting.Value),
            };
            PlannedField[] sizes =
                [new("partitions", null, $"{topic.Partitions}"), new("replicationFactor", null, $"{topic.ReplicationFactor}")];
            await AddAsync(
                PlannedAction.Create, topic.Name,
                [.. sizes.Where(static size => size.To != ""),
                    .. topic.Config.Select(static one => new PlannedField(one.Key, null, one.Value))],
                async (validateOnly, token) => (await Admin.CreateTopicsAsync([created], validateOnly, token))[0].ThrowIfFailed());
            return;
        }

        KafkaException.ThrowIf(found.Partitions.Count == 0 ? found.Error : ErrorCode.None);
        await PlanSizeAsync(topic, found.Partitions.Count, ReplicationFactorOf(found));
        if (topic.Config.Count > 0 || plan.Prunes)
        {
            await PlanConfigAsync(topic, await ReadConfigAsync(Admin, topic.Name, cancellation));
        }
    }

    private async Task PlanSizeAsync(DeclaredTopic topic, int partitions, int factor)
    {
        if (topic.Partitions < partitions)
        {
            throw new DeclarationException(topic.Line, $"it has {partitions} partitions, and partitions cannot be removed. "
                + $"Set partitions to {partitions}, or copy the records to a new topic.");
        }

        if (topic.ReplicationFactor is { } wanted && wanted != factor)
        {
            throw new DeclarationException(topic.Line, $"its replication factor is {factor}, and apply does not move data. "
                + $"Set replicationFactor to {factor}, or change it with actorbroker reassign first.");
        }

        if (topic.Partitions is { } total && total > partitions)
        {
            var field = new PlannedField("partitions", $"{partitions}", $"{total}");
            await AddAsync(PlannedAction.Update, topic.Name, [field], async (validateOnly, token) =>
                (await Admin.CreatePartitionsAsync([new(topic.Name, total)], validateOnly, token))[0].ThrowIfFailed());
        }
    }

    private async Task PlanConfigAsync(DeclaredTopic topic, Dictionary<string, string> current)
    {
        if (topic.Config.ContainsKey(LimitEntries.Creator))
        {
            current[LimitEntries.Creator] = await ReadCreatorAsync(Admin, topic.Name, cancellation);
        }

        List<PlannedField> changed =
        [
            .. from setting in topic.Config
               let old = current.GetValueOrDefault(setting.Key) ?? (setting.Key == Model.DeletionProtection.Setting ? "false" : null)
               let definition = TopicConfigs.Find(setting.Key)
               where definition is null ? old != setting.Value : definition.Shown(old) != definition.Shown(setting.Value)
               select new PlannedField(setting.Key, old, setting.Value),
        ];
        List<PlannedField> removed =
        [
            .. current.Where(one => plan.Prunes && !topic.Config.ContainsKey(one.Key) && !ManagedTopics.IsManagedSetting(one.Key))
                .Where(static one => one.Key != Model.DeletionProtection.Setting)
                .Select(static one => new PlannedField(one.Key, one.Value, null)),
        ];
        if (removed.Count > 0 && await IsKeptForQueueAsync(topic.Name))
        {
            removed.Clear();
        }

        if (changed.Count + removed.Count == 0)
        {
            return;
        }

        // One request, because some settings are valid only together.
        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Topic(topic.Name)] = [.. changed.Concat(removed).Select(static field =>
                new ConfigChange(field.Name, field.To is null ? ConfigOperation.Delete : ConfigOperation.Set, field.To))],
        };
        await AddAsync(PlannedAction.Update, topic.Name, [.. changed, .. removed], async (validateOnly, token) =>
            (await Admin.AlterConfigsAsync(changes, validateOnly, token))[0].ThrowIfFailed());
    }

    private async Task AddAsync(PlannedAction action, string name, List<PlannedField> fields, Func<bool, CancellationToken, Task> send)
    {
        await send(true, cancellation);
        plan.Add(new(action, "topic", name, token => send(false, token)) { Fields = fields });
        foreach (var field in fields.Where(static field => field.To is not null))
        {
            if (await TopicSettingWarnings.FindAsync(Admin, field.Name, field.To, cancellation) is { } warning)
            {
                plan.Warnings.Add($"topic {name}: {warning}");
            }
        }
    }
}
