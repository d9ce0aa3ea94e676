using System.Text;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Queues.Feeds;
using ActorBroker.Queues.Messages;
using ActorBroker.Records;

namespace ActorBroker.Azure.Hubs;

/// <summary>An event as a record, before it is put in a batch.</summary>
internal readonly record struct EventRecord(byte[]? Key, ReadOnlyMemory<byte> Value, RecordHeader[] Headers)
{
    public OptionalBytes KeyField => Key is null ? default(OptionalBytes) : Key;

    public int MaxBytes => RecordBatchBuilder.MaximumSizeOf(KeyField, Value, Headers);
}

/// <summary>Converts events and records. The key is the partition key, the value the body, and the headers the properties.</summary>
internal static class EventRecords
{
    private const string BinaryKey = "x-record-key";

    /// <summary>Marks an event whose properties are all strings, which would otherwise look like a Kafka producer's record.</summary>
    private static readonly RecordHeader OnlyStrings = new(RecordHeaderNames.HeaderTypes, "{}"u8.ToArray());

    public static EventRecord ToRecord(QueueMessage message)
    {
        var headers = MessageEncoder.HeadersOf(message);
        return new(
            message.RoutingKey is "" ? null : RawText.Encode(message.RoutingKey),
            message.Body,
            headers is [] || headers.Any(IsAmqpHeader) ? headers : [.. headers, OnlyStrings]);
    }

    /// <summary>The headers of a record that no AMQP client has written become binary properties, as on Azure.</summary>
    public static QueueMessage ToEvent(ConsumeResult record, ServiceContext context)
    {
        var body = record.Value.GetValueOrDefault();
        var properties = record.Headers.Count == 0 ? MessageProperties.None
            : record.Headers.Any(IsAmqpHeader) ? MessageDecoder.ToMessage(null, body, record.Headers, "").Properties
            : new() { Headers = ToBinaryTable(record.Headers) };
        properties = DeviceProperties.AddTo(properties, record, context);
        var key = record.Key.GetValueOrDefault().Span;
        return Utf8.IsValid(key)
            ? new("", Encoding.UTF8.GetString(key), properties, body)
            : new("", "", properties with { Headers = (properties.Headers ?? FieldTable.Empty).With(BinaryKey, key.ToArray()) }, body);
    }

    private static bool IsAmqpHeader(RecordHeader header) => header.Key.StartsWith(RecordHeaderNames.Prefix, StringComparison.Ordinal);

    /// <summary>A map cannot repeat a name, so the last header with it counts.</summary>
    private static FieldTable ToBinaryTable(IReadOnlyList<RecordHeader> headers)
    {
        OrderedDictionary<string, object?> fields = [];
        foreach (var header in headers)
        {
            fields[header.Key] = header.Value?.ToArray();
        }

        return new([.. fields]);
    }
}
