using ActorBroker.Azure.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Queues.Messages;
using TopicConfig = ActorBroker.Model.Configs.TopicConfig;

namespace ActorBroker.Azure.Hubs;

/// <summary>Stores each transfer in one partition: the link's, that of the partition key, or the next in turn.</summary>
/// <param name="fixedPartition">Null if the link's address is the hub.</param>
internal sealed class HubSink(Hub hub, int? fixedPartition) : MessageSink
{
    private readonly Dictionary<int, PartitionWriter> writers = [];
    private readonly HashSet<PartitionWriter> touched = [];
    private readonly int maxBatchBytes =
        TopicConfig.From(hub.User.Context.Node.TopicOverridesOf(hub.Topic), hub.User.Context.Options.Topics.Defaults).MaxMessageBytes;

    private Task<long>? producerId;

    // Links that send only once must not all choose the same partition.
    private uint turn = (uint)Random.Shared.Next();

    /// <summary>Gets a little less than the topic's limit, which also counts the framing of the records.</summary>
    public override int MaxMessageBytes => Math.Min(
        Math.Clamp(maxBatchBytes - (maxBatchBytes / 64) - 128, 1, hub.User.Context.Options.Queues.MaxMessageBytes),
        hub.User.Tier?.MaxEventBytes ?? int.MaxValue);

    public override void Check() => hub.Check(AclOperation.Write);

    public override void Send(IReadOnlyList<QueueMessage> messages, IIncomingDelivery delivery)
    {
        var (records, count) = (messages.Select(EventRecords.ToRecord).ToArray(), hub.PartitionCount);
        var partition = fixedPartition ?? (records[0].Key is { } key ? PartitionKeyHash.PartitionOf(key, count) : (int)(turn++ % count));
        if (!writers.TryGetValue(partition, out var writer))
        {
            writers[partition] = writer = new(hub, new TopicPartition(hub.Topic, partition), maxBatchBytes, GetProducerIdAsync);
        }

        writer.Add(records, delivery);
        touched.Add(writer);
    }

    public override void Flush()
    {
        foreach (var writer in touched)
        {
            writer.Flush();
        }

        touched.Clear();
    }

    private Task<long> GetProducerIdAsync() => producerId is null or { IsFaulted: true }
        ? producerId = hub.Client.NewProducerIdAsync(hub.User.Context.Stopping)
        : producerId;
}
