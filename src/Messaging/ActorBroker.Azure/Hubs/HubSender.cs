using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Records;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Azure.Hubs;

/// <summary>Writes events to a hub without a link. A write that is repeated after a change of the leader can be stored twice.</summary>
internal static class HubSender
{
    /// <summary>Stores the events of each partition as one batch, and then waits out the caller's quota.</summary>
    /// <param name="partition">Null to choose by each event's partition key. The events without one stay together.</param>
    /// <exception cref="ServiceException">The hub or the partition does not exist, or the caller may not write to it.</exception>
    /// <exception cref="KafkaException">The write has failed.</exception>
    public static async Task SendAsync(
        ServiceContext context, Caller caller, string name, int? partition, IEnumerable<QueueMessage> events,
        CancellationToken cancellation)
    {
        var topic = Hub.Resolve(context, name) ?? name;
        caller.Demand(AclOperation.Write, AclResourceType.Topic, topic);
        var count = context.FindTopic(topic)?.PartitionCount ?? throw QueueException.NoEntity(name);
        if (partition >= count)
        {
            throw QueueException.Invalid($"Event hub '{topic}' has the partitions 0 to {count - 1}, not {partition}.");
        }

        var client = caller.Shared(user => new PartitionClient(user, Hub.ClientId, context.Options.Queues.RequestTimeoutMs));
        var anyPartition = Random.Shared.Next(count);
        var nowMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var pauses = await Task.WhenAll(events.Select(EventRecords.ToRecord)
            .GroupBy(record => partition ?? (record.Key is { } key ? PartitionKeyHash.PartitionOf(key, count) : anyPartition))
            .Select(records => client.ProduceAsync(new TopicPartition(topic, records.Key), Build(records, nowMs), cancellation)));
        await Task.Delay(TimeSpan.FromMilliseconds(pauses.Max()), context.Time, cancellation);
    }

    private static byte[] Build(IEnumerable<EventRecord> records, long nowMs)
    {
        using var builder = new RecordBatchBuilder(new BatchProperties(), records.Sum(static record => record.MaxBytes));
        foreach (var record in records)
        {
            builder.Append(nowMs, record.KeyField, record.Value, record.Headers);
        }

        return builder.BuildArray();
    }
}
