using ActorBroker.Client;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Backup.Restoring;

/// <summary>Inspects the target of a topic and chooses its settings, without changing the cluster.</summary>
internal sealed class TopicPlanner(BatchClient client, RestoreReport report, RestoreRequest request, int brokers)
{
    public static string AdviceFor(TopicRestore topic) =>
        $"Delete it, skip it with --exclude, or restore it under another name with --topic {topic.Saved.Name} --as NAME."
        + (topic.Existing?.Ownership?.Owner is { IsQueue: true } owner ? $" {owner.AdviceFor(TopicCall.Delete)}" : "");

    /// <summary>Returns the target's state; null if the topic does not exist.</summary>
    public async Task<ExistingTopic?> InspectAsync(string name, CancellationToken cancellation)
    {
        var found = (await client.Admin.DescribeTopicsAsync([name], cancellation))[0];
        if (found.Error == ErrorCode.InvalidTopicException)
        {
            throw new BackupException($"'{name}' is not a valid topic name. Use up to 249 ASCII letters, digits, '.', '_' and '-'.");
        }

        if (found.Error == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }

        KafkaException.ThrowIf(found.Error, $"Failed to describe topic {name}.");
        var described = (await client.Admin.DescribeConfigsAsync([ConfigResource.Topic(name)], cancellation: cancellation))[0];
        KafkaException.ThrowIf(described.Error, $"Failed to read the settings of topic {name}.");
        var partitions = found.Partitions.Select((_, index) => new Model.TopicPartition(name, index)).ToList();
        var ends = await client.OffsetsAsync(partitions, OffsetSpec.Latest, cancellation);
        return new(found, described.Entries, partitions.ConvertAll(partition => ends[partition]));
    }

    public async Task PlanAsync(TopicRestore topic, IRecordRestore records, CancellationToken cancellation)
    {
        var (saved, name) = (topic.Saved, topic.Name);
        var wanted = request.ReplicationFactor ?? saved.ReplicationFactor;
        topic.ReplicationFactor = topic.Existing?.Description.Partitions[0].Replicas.Count ?? request.ReplicationFactor
            ?? Math.Min(wanted, brokers);
        if (topic.IsLoaded)
        {
            return;
        }

        if (topic.ReplicationFactor != wanted)
        {
            report.Warn($"Topic {name} has replication factor {topic.ReplicationFactor} instead of {wanted}, "
                + (topic.Existing is null ? "because the cluster has too few brokers." : "because it already exists."));
        }

        // Temporary settings hide the defaults, which apply again when the restore finishes.
        var defaults = topic.Existing?.Configs.ToDictionary(
            static entry => entry.Name,
            entry => entry.Source == ConfigSource.TopicConfig && records.IsTemporary(entry.Name)
                ? entry.Synonyms.FirstOrDefault(static synonym => synonym.Source != ConfigSource.TopicConfig)?.Value
                : entry.Value) ?? await ReadDefaultsAsync(name, cancellation);

        // Replication throttles name brokers of the source cluster.
        Override(saved.Configs.Where(static config => !config.Key.EndsWith(".throttled.replicas", StringComparison.Ordinal)));
        Override(saved.Inherited.Where(config => defaults.GetValueOrDefault(config.Key) != config.Value));
        if (topic.Number("min.insync.replicas") > topic.ReplicationFactor)
        {
            topic.Settings["min.insync.replicas"] = $"{topic.ReplicationFactor}";
            report.Warn($"Topic {name} gets min.insync.replicas={topic.ReplicationFactor} to match its replication factor.");
        }

        if (topic.Existing?.Ownership?.Owner is not { IsQueue: true } && OwnerFor(topic) is { } owner)
        {
            topic.Settings[TopicOwner.Setting] = owner.Text;
        }

        Override(request.Configs);
        var removed = (topic.Existing?.Configs ?? []).Where(entry => records.IsTemporary(entry.Name))
            .Select(static entry => new KeyValuePair<string, string?>(entry.Name, null));
        var unknown = topic.Settings.Keys.Except(defaults.Keys).Except(request.Configs.Select(static config => config.Key)).ToList();
        try
        {
            await ValidateAsync();
        }
        catch (KafkaException error) when (error.Error == ErrorCode.InvalidConfig && defaults.Count > 0 && unknown.Count > 0)
        {
            // Apache Kafka and earlier releases lack some settings.
            unknown.ForEach(key => topic.Settings.Remove(key));
            await ValidateAsync();
            report.Omit($"Topic {name} is restored without the settings that this cluster does not have: {string.Join(", ", unknown)}.");
        }

        Task ValidateAsync() => topic.ApplyAsync(
            client.Admin, topic.Settings.UnionBy(removed, static one => one.Key).ToDictionary(), validateOnly: true, cancellation);

        void Override(IEnumerable<KeyValuePair<string, string>> values)
        {
            foreach (var (key, value) in values)
            {
                topic.Settings[key] = value;
            }
        }
    }

    /// <summary>A queue's topic under another name is an ordinary topic. The target assigns the owners of its services' topics.</summary>
    private static TopicOwner? OwnerFor(TopicRestore topic) => TopicOwner.From(topic.Saved.Owner) switch
    {
        { IsQueue: true } owner when topic.Name == topic.Saved.Name => owner,
        { } owner when owner == TopicOwner.Copy => owner,
        not null when QueueTopicRules.HasQueueName(topic.Name) => TopicOwner.None,
        null when topic.Name != topic.Saved.Name && QueueTopicRules.HasQueueName(topic.Name) => TopicOwner.None,
        _ => null,
    };

    /// <summary>Returns the settings that a new topic would inherit. Errors surface when the real settings are validated.</summary>
    private async Task<Dictionary<string, string?>> ReadDefaultsAsync(string name, CancellationToken cancellation)
    {
        var probe =
            new CreateTopicsRequest { ValidateOnly = true, Topics = [new() { Name = name, NumPartitions = 1, ReplicationFactor = 1 }] };
        var response = await client.Cluster.AtControllerAsync<CreateTopicsResponse>(
            _ => probe, static response => response.Topics.Select(static topic => topic.ErrorCode), cancellation);
        return (response.Topics[0].Configs ?? []).ToDictionary(static config => config.Name, static config => config.Value);
    }
}
