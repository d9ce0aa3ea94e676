using ActorBroker.Client;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Services.Runtime.State;

/// <summary>Creates and verifies the topics that a service owns, as the node.</summary>
internal static class ServiceTopics
{
    private const int DeleteTimeoutMs = 10_000;

    public static readonly IReadOnlyDictionary<string, string?> Compacted =
        new Dictionary<string, string?> { ["cleanup.policy"] = "compact" };

    private static readonly TimeSpan MetadataPoll = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns a topic's first partition according to this node's metadata; null if the node does not know the topic.</summary>
    public static StatePartition? FindTopic(this ServiceContext context, string topic) => context.Node.Gateway!.FindStatePartition(topic);

    /// <summary>Creates a topic unless it exists, and waits until this node knows it. A small cluster gets fewer replicas.</summary>
    public static async Task CreateTopicAsync(
        this ServiceContext context, string topic, int partitions, short replicas, IEnumerable<KeyValuePair<string, string?>> configs,
        CancellationToken cancellation)
    {
        var all = new Dictionary<string, string?>(configs);
        if (context.Inventory.FindOwner(topic) is { } owner)
        {
            all[TopicOwner.Setting] = owner.Text;
        }

        while (context.FindTopic(topic) is null)
        {
            all["min.insync.replicas"] = replicas >= 3 ? "2" : "1";
            var created = (await context.Self.Admin
                .CreateTopicsAsync([new NewTopic(topic, partitions, replicas) { Configs = all }], cancellation: cancellation)
                .ConfigureAwait(false))[0];
            if (created.Error == ErrorCode.InvalidReplicationFactor && replicas > 1)
            {
                // The controller counts brokers that are down, so an outage does not lower the replication factor.
                replicas--;
            }
            else if (created.Error == ErrorCode.InvalidConfig && all.ContainsKey(TopicOwner.Setting))
            {
                // The controller runs an earlier release. The topic is adopted after its upgrade.
                all.Remove(TopicOwner.Setting);
            }
            else
            {
                KafkaException.ThrowIf(created.Error == ErrorCode.TopicAlreadyExists ? ErrorCode.None : created.Error, created.Message);
                break;
            }
        }

        await context.WaitForTopicAsync(topic, cancellation).ConfigureAwait(false);
    }

    /// <summary>Deletes a topic by its id, so that a late request cannot delete a later topic with the same name.</summary>
    public static async Task DeleteTopicAsync(this ServiceContext context, string topic, Guid id, CancellationToken cancellation)
    {
        using var connections = new ConnectionPool(context.Self.CreateOptions());
        var local = await connections
            .GetAsync(new BrokerAddress(context.NodeId, $"node-{context.NodeId}", 0), ConnectionPurpose.General, cancellation)
            .ConfigureAwait(false);
        var request = new DeleteTopicsRequest { Topics = [new() { TopicId = id }], TimeoutMs = DeleteTimeoutMs };
        var result = (await local.SendAsync<DeleteTopicsResponse>(request, cancellation).ConfigureAwait(false)).Responses[0];
        KafkaException.ThrowIf(result.ErrorCode == ErrorCode.UnknownTopicId ? ErrorCode.None : result.ErrorCode, result.ErrorMessage);
        while (context.FindTopic(topic)?.TopicId == id)
        {
            await Task.Delay(MetadataPoll, context.Time, cancellation).ConfigureAwait(false);
        }
    }

    public static async Task WaitForTopicAsync(this ServiceContext context, string topic, CancellationToken cancellation)
    {
        while (context.FindTopic(topic) is null)
        {
            await Task.Delay(MetadataPoll, context.Time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the required settings that a topic lacks, as a text, or null. A client may have created the topic.</summary>
    public static async Task<string?> VerifyTopicAsync(
        this ServiceContext context, string topic, IReadOnlyDictionary<string, string?> required, CancellationToken cancellation)
    {
        var described = await context.Self.Admin.DescribeConfigsAsync([ConfigResource.Topic(topic)], cancellation: cancellation)
            .ConfigureAwait(false);
        var missing = described[0].Entries.Where(entry => required.GetValueOrDefault(entry.Name, entry.Value) != entry.Value)
            .Select(entry => $"{entry.Name}={required[entry.Name]}").ToList();
        return missing is [] ? null : string.Join(", ", missing);
    }
}
