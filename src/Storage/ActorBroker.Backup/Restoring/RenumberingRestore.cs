using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol.Messages;
using SchemaValidation = ActorBroker.Model.Configs.SchemaValidation;

namespace ActorBroker.Backup.Restoring;

/// <summary>
/// Produces the committed records, which any Kafka cluster accepts. While a topic loads, temporary settings make it accept and retain
/// every record. They also mark the restore as unfinished, so that any machine can resume it without writing to the backup.
/// </summary>
internal sealed class RenumberingRestore(BatchClient client, ITransferProgress progress) : IRecordRestore
{
    private const int MaxBatchBytes = 512 * 1024;

    // Both timestamp limits are effectively infinite. The first equals the marker; the second is the marker minus the producer id.
    private const string MarkerSetting = "message.timestamp.before.max.ms";
    private const string ProducerSetting = "message.timestamp.after.max.ms";
    private const long Marker = 4_000_000_000_000_000_001;

    private readonly Dictionary<TopicPartition, PartitionRestore> partitions = [];
    private readonly Dictionary<string, long> producerIds = [];
    private readonly HashSet<string> unprotected = [];

    /// <summary>Returns whether these are the settings of a topic that an interrupted restore has left.</summary>
    public static bool IsUnfinished(IEnumerable<ConfigEntry> configs) =>
        configs.Any(static entry => entry.Name == MarkerSetting && entry.Value == $"{Marker}");

    public async Task CheckAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation)
    {
        foreach (var topic in topics)
        {
            if (topic.Existing is { } existing && IsUnfinished(existing.Configs))
            {
                var marked = existing.Configs.First(static entry => entry.Name == ProducerSetting).Value!;
                producerIds[topic.Name] = Marker - long.Parse(marked, CultureInfo.InvariantCulture);
            }

            topic.AlreadyRestored = topic.Existing?.Ends.Sum() ?? 0;
            foreach (var partition in topic.Partitions)
            {
                partitions[partition] = new(
                    client, progress, partition, topic.Logs[partition.Partition], topic.Existing?.Ends[partition.Partition] ?? 0);
            }
        }

        await progress.RunAsync(
            ("Comparing with the interrupted restore", topics.Sum(static topic => topic.AlreadyRestored), "records"),
            PartitionsOf(topics.Where(static topic => topic.AlreadyRestored > 0)),
            static (one, token) => one.Partition.CompareAsync(one.Topic.Existing!.Description.TopicId, token), cancellation);
    }

    public bool IsTemporary(string setting) => setting
        is "cleanup.policy" or "retention.ms" or "retention.bytes" or "message.timestamp.type" or "max.message.bytes" or "segment.bytes"
        or MarkerSetting or ProducerSetting;

    public async Task LoadAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation)
    {
        foreach (var topic in topics)
        {
            await PrepareAsync(topic, cancellation);
        }

        var records = topics.Sum(static topic => topic.Logs.Sum(static log => log.Tally.Records) - topic.AlreadyRestored);
        await progress.RunAsync(
            ("Restoring", records, "records"), PartitionsOf(topics),
            (one, token) => one.Partition.WriteAsync(producerIds[one.Topic.Name], BatchBytes(one.Topic), token), cancellation);

        static int BatchBytes(TopicRestore topic) => (int)Math.Min(MaxBatchBytes, topic.Number("max.message.bytes") ?? MaxBatchBytes);
    }

    public long Translate(TopicPartition partition, SavedGroupOffset offset) => partitions[partition].Translate(offset);

    public async Task FinishAsync(IReadOnlyList<TopicRestore> topics, CancellationToken cancellation)
    {
        var changes = topics.ToDictionary(
            static topic => ConfigResource.Topic(topic.Name),
            IReadOnlyList<ConfigChange> (topic) => TopicRestore.ToChanges(
                LoadingSettings(topic).Keys.Union(topic.Settings.Keys)
                    .Union(unprotected.Contains(topic.Name) ? [TopicOwner.ProtectionSetting] : [])
                    .ToDictionary(static key => key, key => topic.Settings.GetValueOrDefault(key))));
        foreach (var result in await client.Admin.AlterConfigsAsync(changes, cancellation: cancellation))
        {
            KafkaException.ThrowIf(result.Error, $"Failed to configure topic {result.Item.Name}. {result.Message}");
        }
    }

    private IEnumerable<(TopicRestore Topic, PartitionRestore Partition)> PartitionsOf(IEnumerable<TopicRestore> topics) =>
        topics.SelectMany(topic => topic.Partitions.Select(partition => (topic, partitions[partition])));

    private async Task PrepareAsync(TopicRestore topic, CancellationToken cancellation)
    {
        if (!producerIds.TryGetValue(topic.Name, out var producerId))
        {
            producerIds[topic.Name] = producerId = await client.NewProducerIdAsync(cancellation);
        }

        await topic.ApplyAsync(
            client.Admin, LoadingSettings(topic).UnionBy(topic.Settings, static config => config.Key).ToDictionary(), validateOnly: false,
            cancellation);
        var resource = new DescribeConfigsRequest.DescribeConfigsResource
        {
            ResourceType = (sbyte)ConfigResourceType.Topic, ResourceName = topic.Name, ConfigurationKeys = [ProducerSetting],
        };
        var request = new DescribeConfigsRequest { Resources = [resource] };
        await client.Cluster.AtAllAsync(
            async (brokers, token) =>
            {
                foreach (var (broker, connection) in brokers)
                {
                    var result = (await connection.SendAsync<DescribeConfigsResponse>(request, token)).Results[0];
                    KafkaException.ThrowIf(result.ErrorCode, $"Failed to read the settings of topic {topic.Name}.");
                    if (!result.Configs.Exists(config => config.Value == $"{Marker - producerId}"))
                    {
                        throw new KafkaException(
                            Protocol.ErrorCode.RequestTimedOut, $"Broker {broker} has not applied the settings of topic {topic.Name}.");
                    }
                }

                return true;
            },
            cancellation);
        unprotected.UnionWith(await UnfinishedRestore.UnprotectAsync(client, [topic.Name], cancellation));
    }

    private Dictionary<string, string?> LoadingSettings(TopicRestore topic)
    {
        // Compression can enlarge a batch, and the topic's limit may have been lowered after a record was written.
        var batchBytes = Math.Min(int.MaxValue, 2L * Math.Max(MaxBatchBytes, topic.Logs.Max(static log => log.Tally.MaxRecordBytes)));

        // Records may be older than the topic's schema validation, and their schemas may be restored after them.
        var unvalidated = SchemaValidation.Settings.Where(key => SchemaValidation.IsEnabledBy(key, topic.Setting(key)))
            .Select(static key => new KeyValuePair<string, string?>(key, "false"));

        // A topic that uploads no segments must have the same local retention as its whole log.
        var inherited = topic.Settings.Keys.Where(static key => key is "local.retention.ms" or "local.retention.bytes")
            .Select(static key => new KeyValuePair<string, string?>(key, "-2"));
        return new(unvalidated.Concat(inherited))
        {
            ["cleanup.policy"] = "delete",
            ["retention.ms"] = "-1",
            ["retention.bytes"] = "-1",
            ["message.timestamp.type"] = "CreateTime",
            ["max.message.bytes"] = $"{batchBytes}",
            ["segment.bytes"] = $"{Math.Max(batchBytes, topic.Number("segment.bytes") ?? 1 << 30)}",
            [MarkerSetting] = $"{Marker}",
            [ProducerSetting] = $"{Marker - producerIds[topic.Name]}",
        };
    }
}
