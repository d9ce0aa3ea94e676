using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Faults.Brokers;
using ActorBroker.Faults.Machine;
using ActorBroker.Model;

namespace ActorBroker.Faults.Progress;

/// <summary>The records that were acknowledged or committed, by their position. Thread-safe.</summary>
internal sealed class AcknowledgedRecords
{
    private readonly ConcurrentQueue<(TopicPartition Partition, long Offset, string Key)> records = [];

    public void Add(RecordMetadata stored, string key) => records.Enqueue((stored.Partition, stored.Offset, key));

    /// <summary>Reads the partitions from the start, and returns the number of records that it has verified.</summary>
    /// <exception cref="FaultException">A record is missing from its offset, or is stored twice.</exception>
    public async Task<int> VerifyAsync(string bootstrap)
    {
        var missing = records.ToHashSet();
        var count = missing.Count;
        var seen = new HashSet<(TopicPartition, string)>();
        await using var consumer = new KafkaConsumer(
            new ConsumerOptions { BootstrapServers = bootstrap, ReadCommitted = true, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign(missing.Select(static record => record.Partition).Distinct());
        var deadline = DateTime.UtcNow + BrokerCluster.Patient;
        while (missing.Count > 0 && DateTime.UtcNow < deadline)
        {
            if (await consumer.ConsumeAsync(TimeSpan.FromSeconds(1)) is { KeyText: { } key } record)
            {
                missing.Remove((record.Partition, record.Offset, key));
                if (!seen.Add((record.Partition, key)))
                {
                    throw new FaultException($"{record.Partition} has a duplicate at offset {record.Offset}");
                }
            }
        }

        return missing.Count == 0 ? count : throw new FaultException($"{missing.Count} acknowledged records are lost: {missing.First()}");
    }
}
