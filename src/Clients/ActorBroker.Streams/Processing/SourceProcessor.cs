using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>The entry of a task's graph. It holds one decoded record, so that the task can compare timestamps.</summary>
internal interface ISourceInput
{
    /// <summary>Gets the number of bytes at the end of a key that do not determine its partition.</summary>
    int WindowSuffixLength { get; }

    /// <summary>Deserializes a record and returns its extracted timestamp. Throws whatever the serde throws.</summary>
    long Decode(ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value, long timestampMs, RecordHeader[]? headers);

    /// <summary>Pushes the record that was decoded last through the graph.</summary>
    void Process();
}

/// <summary>A source node, which has one input for each of its topics.</summary>
internal interface ISourceProcessor
{
    ISourceInput CreateInput(string topic);
}

internal sealed class SourceProcessor<TKey, TValue>(
    Serde<TKey> keys, Serde<TValue> values, Func<StreamRecord<TKey, TValue>, long>? extractTimestamp)
    : StreamProcessor<TKey, TValue, TKey, TValue>, ISourceProcessor
{
    public ISourceInput CreateInput(string topic) =>
        new Input(this, keys.ForTopic(topic, isKey: true), values.ForTopic(topic, isKey: false), extractTimestamp);

    public override void Process(in StreamRecord<TKey, TValue> record) => Forward(record);

    private sealed class Input(
        SourceProcessor<TKey, TValue> source, Serde<TKey> keys, Serde<TValue> values, Func<StreamRecord<TKey, TValue>, long>? extract)
        : ISourceInput
    {
        private StreamRecord<TKey, TValue> head;

        public int WindowSuffixLength => keys.WindowSuffixLength;

        public long Decode(ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value, long timestampMs, RecordHeader[]? headers)
        {
            head = new(
                key is { } keyBytes ? new Maybe<TKey>(keys.Deserialize(keyBytes.Span, headers ?? [])) : default,
                value is { } valueBytes ? new Maybe<TValue>(values.Deserialize(valueBytes.Span, headers ?? [])) : default,
                timestampMs,
                values.WithoutFraming(keys.WithoutFraming(headers)));
            if (extract is not null)
            {
                head = head with { TimestampMs = extract(head) };
            }

            return head.TimestampMs;
        }

        public void Process() => source.Process(head);
    }
}
