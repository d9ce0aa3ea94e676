using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using SchemaValidation = ActorBroker.Model.Configs.SchemaValidation;

namespace ActorBroker.Backup;

/// <summary>
/// Manages a target topic. While it loads, temporary settings make it accept and retain every record. They also mark the
/// restore as unfinished, so that any machine can resume it without writing to the backup.
/// </summary>
internal sealed class TopicRestore(BatchClient client, ITransferProgress progress, SavedTopic saved, string name, IEnumerable<SavedLog> logs)
{
    private const int MaxBatchBytes = 512 * 1024;

    // Both timestamp limits are effectively infinite. The first equals the marker; the second is the marker minus the producer id.
    private const string MarkerSetting = "message.timestamp.before.max.ms";
    private const string ProducerSetting = "message.timestamp.after.max.ms";
    private const long Marker = 4_000_000_000_000_000_001;

    private readonly Dictionary<string, string?> settings = [];
    private long? producerId;

    public string Name => name;

    public IReadOnlyList<PartitionRestore> Partitions { get; } =
        [.. logs.Select((log, index) => new PartitionRestore(client, progress, new TopicPartition(name, index), log))];

    public TopicDescription? Existing { get; private set; }

    public int ReplicationFactor { get; private set; }

    /// <summary>Checks that the topic can be restored and chooses its settings, without changing the cluster.</summary>
    public async Task PlanAsync(
        int brokers, int? replicationFactor, IEnumerable<KeyValuePair<string, string>> overrides, CancellationToken cancellation)
    {
        ReplicationFactor = replicationFactor ?? Math.Min(saved.ReplicationFactor, brokers);
        var found = (await client.Admin.DescribeTopicsAsync([name], cancellation))[0];
        if (found.Error == ErrorCode.InvalidTopicException)
        {
            throw new BackupException($"'{name}' is not a valid topic name. Use up to 249 ASCII letters, digits, '.', '_' and '-'.");
        }

        var defaults = found.Error == ErrorCode.UnknownTopicOrPartition
            ? await ReadDefaultsAsync(cancellation)
            : await InspectAsync(found, cancellation);
        if (ReplicationFactor != (replicationFactor ?? saved.ReplicationFactor))
        {
            progress.Warn(
                $"Topic {name} has replication factor {ReplicationFactor} instead of {replicationFactor ?? saved.ReplicationFactor}, "
                + (Existing is null ? "because the cluster has too few brokers." : "because it already exists."));
        }

        // Replication throttles name brokers of the source cluster.
        Override(saved.Configs.Where(static config => !config.Key.EndsWith(".throttled.replicas", StringComparison.Ordinal)));
        Override(saved.Inherited.Where(config => defaults.GetValueOrDefault(config.Key) != config.Value));
        if (Number("min.insync.replicas") > ReplicationFactor)
        {
            settings["min.insync.replicas"] = $"{ReplicationFactor}";
            progress.Warn($"Topic {name} gets min.insync.replicas={ReplicationFactor} to match its replication factor.");
        }

        Override(overrides);
        await ApplyAsync(Existing is null ? settings : FinalSettings(), validateOnly: true, cancellation);
        var oldest = Partitions.Min(static partition => partition.Log.OldestTimestamp);
        if (Number("retention.ms") is >= 0 and var retention && oldest < DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - retention
            && Setting("cleanup.policy")?.Contains("delete", StringComparison.Ordinal) == true)
        {
            progress.Warn(
                $"Topic {name} has records older than its retention.ms={retention}, which can be deleted right after the restore. "
                + "To keep them, restore with --config retention.ms=-1.");
        }
    }

    public async Task PrepareAsync(CancellationToken cancellation)
    {
        producerId ??= await client.NewProducerIdAsync(cancellation);
        await ApplyAsync(
            LoadingSettings().UnionBy(settings, static config => config.Key).ToDictionary(), validateOnly: false, cancellation);
        var request = new DescribeConfigsRequest
        {
            Resources =
                [new() { ResourceType = (sbyte)ConfigResourceType.Topic, ResourceName = name, ConfigurationKeys = [ProducerSetting] }],
        };
        await client.Cluster.AtAllAsync(
            async (brokers, token) =>
            {
                foreach (var (broker, connection) in brokers)
                {
                    var result = (await connection.SendAsync<DescribeConfigsResponse>(request, token)).Results[0];
                    KafkaException.ThrowIf(result.ErrorCode, $"Failed to read the settings of topic {name}.");
                    if (!result.Configs.Exists(config => config.Value == $"{Marker - producerId}"))
                    {
                        throw new KafkaException(
                            ErrorCode.RequestTimedOut, $"Broker {broker} has not applied the settings of topic {name}.");
                    }
                }

                return true;
            },
            cancellation);
    }

    public ValueTask WriteAsync(PartitionRestore partition, CancellationToken cancellation) => partition.WriteAsync(
        producerId!.Value, (int)Math.Min(MaxBatchBytes, Number("max.message.bytes") ?? MaxBatchBytes), cancellation);

    /// <summary>Returns the changes that replace the temporary settings and so finish the restore.</summary>
    public IReadOnlyList<ConfigChange> FinalChanges() => ToChanges(FinalSettings());

    private static ConfigChange[] ToChanges(Dictionary<string, string?> values) =>
        [.. values.Select(static one =>
            new ConfigChange(one.Key, one.Value is null ? ConfigOperation.Delete : ConfigOperation.Set, one.Value))];

    private Dictionary<string, string?> FinalSettings() =>
        LoadingSettings().Keys.Union(settings.Keys).ToDictionary(static key => key, key => settings.GetValueOrDefault(key));

    private Dictionary<string, string?> LoadingSettings()
    {
        // Compression can enlarge a batch, and the topic's limit may have been lowered after a record was written.
        var batchBytes = Math.Min(int.MaxValue, 2L * Math.Max(MaxBatchBytes, Partitions.Max(static one => one.Log.MaxRecordBytes)));

        // Records may be older than the topic's schema validation, and their schemas may be restored after them.
        var unvalidated = SchemaValidation.Settings.Where(key => SchemaValidation.IsEnabledBy(key, Setting(key)));
        return new(unvalidated.Select(static key => new KeyValuePair<string, string?>(key, "false")))
        {
            ["cleanup.policy"] = "delete",
            ["retention.ms"] = "-1",
            ["retention.bytes"] = "-1",
            ["message.timestamp.type"] = "CreateTime",
            ["max.message.bytes"] = $"{batchBytes}",
            ["segment.bytes"] = $"{Math.Max(batchBytes, Number("segment.bytes") ?? 1 << 30)}",
            [MarkerSetting] = $"{Marker}",
            [ProducerSetting] = $"{Marker - producerId}",
        };
    }

    private void Override(IEnumerable<KeyValuePair<string, string>> values)
    {
        foreach (var (key, value) in values)
        {
            settings[key] = value;
        }
    }

    private string? Setting(string key) => settings.GetValueOrDefault(key) ?? saved.Setting(key);

    private long? Number(string key) => long.TryParse(Setting(key), CultureInfo.InvariantCulture, out var value) ? value : null;

    private async Task ApplyAsync(Dictionary<string, string?> values, bool validateOnly, CancellationToken cancellation)
    {
        if (Existing is null)
        {
            var topic = new NewTopic(name, Partitions.Count, (short)ReplicationFactor) { Configs = values };
            var created = (await client.Admin.CreateTopicsAsync([topic], validateOnly, cancellation))[0];
            KafkaException.ThrowIf(created.Error, $"Failed to create topic {name}. {created.Message}");
            return;
        }

        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [ConfigResource.Topic(name)] = ToChanges(values) };
        var altered = (await client.Admin.AlterConfigsAsync(changes, validateOnly, cancellation))[0];
        KafkaException.ThrowIf(altered.Error, $"Failed to configure topic {name}. {altered.Message}");
    }

    /// <summary>Returns the settings that a new topic would inherit. Errors surface when the real settings are validated.</summary>
    private async Task<Dictionary<string, string?>> ReadDefaultsAsync(CancellationToken cancellation)
    {
        var request = new CreateTopicsRequest
        {
            ValidateOnly = true, Topics = [new() { Name = name, NumPartitions = 1, ReplicationFactor = 1 }],
        };
        var response = await client.Cluster.AtControllerAsync<CreateTopicsResponse>(
            _ => request, static response => response.Topics.Select(static topic => topic.ErrorCode), cancellation);
        return (response.Topics[0].Configs ?? []).ToDictionary(static config => config.Name, static config => config.Value);
    }

    /// <summary>Accepts an existing topic if it is unused or partly restored, and returns the settings that it would inherit.</summary>
    private async Task<Dictionary<string, string?>> InspectAsync(TopicDescription topic, CancellationToken cancellation)
    {
        var advice = $"Delete it, skip it with --exclude, or restore it under another name with --topic {saved.Name} --as NAME.";
        KafkaException.ThrowIf(topic.Error, $"Failed to describe topic {name}.");
        if (topic.Partitions.Count != Partitions.Count)
        {
            throw new BackupException(
                $"Topic {name} exists with a partition count of {topic.Partitions.Count}, not {Partitions.Count}. {advice}");
        }

        (Existing, ReplicationFactor) = (topic, topic.Partitions[0].Replicas.Count);
        var described = (await client.Admin.DescribeConfigsAsync([ConfigResource.Topic(name)], cancellation: cancellation))[0];
        KafkaException.ThrowIf(described.Error, $"Failed to read the settings of topic {name}.");
        var entries = described.Entries.ToDictionary(static entry => entry.Name);
        if (entries.GetValueOrDefault(MarkerSetting)?.Value == $"{Marker}")
        {
            producerId = Marker - long.Parse(entries[ProducerSetting].Value!, CultureInfo.InvariantCulture);
        }

        var ends = await client.OffsetsAsync(Partitions.Select(static one => one.Partition), OffsetSpec.Latest, cancellation);
        if (producerId is null && ends.Values.Any(static end => end > 0))
        {
            throw new BackupException($"Topic {name} already exists and has been written to. {advice}");
        }

        foreach (var partition in Partitions)
        {
            partition.Existing = ends[partition.Partition];
        }

        // The temporary settings hide the defaults, which apply again when the restore finishes.
        var temporary = LoadingSettings();
        return entries.Values.ToDictionary(
            static entry => entry.Name,
            entry => entry.Source == ConfigSource.TopicConfig && temporary.ContainsKey(entry.Name)
                ? entry.Synonyms.FirstOrDefault(static synonym => synonym.Source != ConfigSource.TopicConfig)?.Value
                : entry.Value);
    }
}
