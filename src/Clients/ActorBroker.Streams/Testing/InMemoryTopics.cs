using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>The test driver's topics.</summary>
internal sealed class InMemoryTopics(int partitions, Func<long> wallClockMs, Partitioner partitioner = Partitioner.Murmur2) : ITaskOutput
{
    private readonly Dictionary<TopicPartition, List<ConsumeResult>> logs = [];
    private readonly Dictionary<string, List<ConsumeResult>> unread = [];

    public int MaxRecordBytes { get; } = new ProducerOptions { BootstrapServers = "" }.MaxRequestBytes - RecordBatch.HeaderSize;

    public int GetPartitionCount(string topic) => partitions;

    public void Send(in ProducerRecord record)
    {
        var number = record.Partition ?? (record.Key is { } key ? partitioner.PartitionOf(key.Span, partitions) : 0);
        if (number < 0 || number >= partitions)
        {
            throw new StreamsException($"Topic {record.Topic} has partitions 0 to {partitions - 1}, not {number}.");
        }

        var (copy, partition) = (record.Copy(), new TopicPartition(record.Topic, number));
        var log = LogOf(partition);
        log.Add(new ConsumeResult(partition, log.Count, copy.TimestampMs ?? wallClockMs(), copy.Key, copy.Value, copy.Headers ?? [], -1));
        unread.TryAdd(record.Topic, []);
        unread[record.Topic].Add(log[^1]);
    }

    public List<ConsumeResult> LogOf(TopicPartition partition) => logs.TryGetValue(partition, out var log) ? log : logs[partition] = [];

    public List<ConsumeResult> TakeUnread(string topic) => unread.Remove(topic, out var records) ? records : [];
}
