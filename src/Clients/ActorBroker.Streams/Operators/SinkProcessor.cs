using System.Buffers;
using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Serializes records and sends them to a fixed topic, or to the topic that each record selects.</summary>
internal sealed class SinkProcessor<TKey, TValue>(
    TopologyTopic? topic,
    Func<StreamRecord<TKey, TValue>, string>? selectTopic,
    Serde<TKey> keys,
    Serde<TValue> values,
    Func<Partitioner, Func<TKey, TValue, int, int>?> selectPartitioner) : StreamProcessor<TKey, TValue, TKey, TValue>
{
    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly Dictionary<string, Target> targets = [];
    private Target? fixedTarget;
    private Func<TKey, TValue, int, int>? partitioner;

    /// <summary>Whether the output would choose another partition for a key than the application's partitioner.</summary>
    private bool hashesKeys;

    public override void Initialize()
    {
        fixedTarget = topic is { } known ? TargetOf(known.Resolve(Context.ApplicationId)) : null;
        partitioner = selectPartitioner(Context.Host.Partitioner);
        hashesKeys = keys.WindowSuffixLength > 0 || Context.Host.Partitioner != Partitioner.Murmur2;
    }

    public override void Process(in StreamRecord<TKey, TValue> record)
    {
        var target = fixedTarget ?? TargetOf(selectTopic!(record));
        ReadOnlyMemory<byte>? key = null, value = null;
        buffer.ResetWrittenCount();
        if (record.HasKey)
        {
            target.Keys.Serialize(record.Key, buffer);
            key = buffer.WrittenMemory;
        }

        if (record.HasValue)
        {
            var start = buffer.WrittenCount;
            target.Values.Serialize(record.Value, buffer);
            value = buffer.WrittenMemory[start..];
        }

        var partition = PartitionOf(target.Name, record, key);
        Context.Host.Send(Context.Name, new ProducerRecord(target.Name, key, value, partition, record.TimestampMs, record.Headers));
    }

    private int? PartitionOf(string name, in StreamRecord<TKey, TValue> record, ReadOnlyMemory<byte>? key)
    {
        if (partitioner is null)
        {
            return hashesKeys && key is { } bytes
                ? Context.Host.Partitioner.PartitionOf(bytes.Span[..^keys.WindowSuffixLength], Context.Host.GetPartitionCount(name))
                : null;
        }

        var count = Context.Host.GetPartitionCount(name);
        var partition = partitioner(record.Key, record.Value, count);
        return partition >= 0 && partition < count
            ? partition
            : throw new InvalidOperationException($"The partitioner returned {partition}, but '{name}' has partitions 0 to {count - 1}.");
    }

    private Target TargetOf(string name)
    {
        if (!targets.TryGetValue(name, out var target))
        {
            var keySerde = keys.ForTopic(GraphBuilder.CheckName(name), true).ForPartitions(PartitionCounter(name));
            targets[name] = target = new(name, keySerde, values.ForTopic(name, false));
        }

        return target;
    }

    /// <summary>With a partitioner of the application, the bytes of a key do not select its partition.</summary>
    private Func<int> PartitionCounter(string name) => () => partitioner is not null ? 1 : Context.Host.GetPartitionCount(name);

    private sealed record Target(string Name, Serde<TKey> Keys, Serde<TValue> Values);
}
