using ActorBroker.Client;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Diagnosis;

/// <summary>Reads the services' part of the inventory over the Kafka protocol.</summary>
internal static class InventoryReader
{
    /// <returns>Null if the broker is Kafka's or an older release, or the principal lacks DescribeConfigs on the cluster.</returns>
    public static async Task<Inventory?> TryReadAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        var described = await admin.DescribeConfigsAsync(
            [new(ConfigResourceType.Broker, "")], [InventoryEntry.Name], cancellation: cancellation).ConfigureAwait(false);
        return described.SelectMany(static broker => broker.Entries).FirstOrDefault(static entry => entry.Name == InventoryEntry.Name)
            is { Value: { } json } ? InventoryEntry.Parse(json) : null;
    }

    /// <summary>Lists topics. Excluding the internal ones also excludes those of the services, if the broker reports them.</summary>
    public static async Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(
        KafkaAdmin admin, bool includeInternal, CancellationToken cancellation)
    {
        var topics = await admin.ListTopicsAsync(includeInternal, cancellation).ConfigureAwait(false);
        return includeInternal || await TryReadAsync(admin, cancellation).ConfigureAwait(false) is not { } inventory
            ? topics
            : [.. topics.Where(topic => !inventory.IsInternal(topic.Name))];
    }
}
