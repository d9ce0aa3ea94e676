using System.Diagnostics;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>A record to produce. The producer copies the key and value when it accepts the record.</summary>
/// <remarks>
/// Pass an array that may be null to a constructor. In an initializer or a <c>with</c> expression, C# converts a null array
/// to empty bytes before the record receives it.
/// </remarks>
/// <param name="Partition">
/// The target partition. If null, the key determines the partition, and records without a key go to the partition whose
/// batch is being filled.
/// </param>
/// <param name="TimestampMs">The timestamp in Unix milliseconds; null for the current time.</param>
public readonly record struct ProducerRecord(
    string Topic,
    ReadOnlyMemory<byte>? Key,
    ReadOnlyMemory<byte>? Value,
    int? Partition = null,
    long? TimestampMs = null,
    RecordHeader[]? Headers = null)
{
    /// <summary>Creates a record whose key and value are encoded as UTF-8.</summary>
    public ProducerRecord(string topic, string? key, string? value)
        : this(topic, Bytes(key), Bytes(value))
    {
    }

    // C# converts a null array to empty memory, so each combination needs an overload. The parameters have the primary
    // constructor's names, so that calls with named arguments bind to these overloads too.

    /// <summary>Creates a record from arrays. Null stays null, so a null value is a tombstone.</summary>
    public ProducerRecord(
        string Topic, byte[]? Key, byte[]? Value,
        int? Partition = null, long? TimestampMs = null, RecordHeader[]? Headers = null)
        : this(Topic, Bytes(Key), Bytes(Value), Partition, TimestampMs, Headers)
    {
    }

    /// <summary>Creates a record whose key is an array. With null, the record has no key.</summary>
    public ProducerRecord(
        string Topic, byte[]? Key, ReadOnlyMemory<byte>? Value,
        int? Partition = null, long? TimestampMs = null, RecordHeader[]? Headers = null)
        : this(Topic, Bytes(Key), Value, Partition, TimestampMs, Headers)
    {
    }

    /// <summary>Creates a record whose value is an array. A null value is a tombstone.</summary>
    public ProducerRecord(
        string Topic, ReadOnlyMemory<byte>? Key, byte[]? Value,
        int? Partition = null, long? TimestampMs = null, RecordHeader[]? Headers = null)
        : this(Topic, Key, Bytes(Value), Partition, TimestampMs, Headers)
    {
    }

    /// <summary>Returns a record that shares no buffer with the caller.</summary>
    internal ProducerRecord Copy() => this with
    {
        Key = Copy(Key),
        Value = Copy(Value),
        Headers = Headers is null ? null : Array.ConvertAll(Headers, static header => header with { Value = Copy(header.Value) }),
    };

    private static ReadOnlyMemory<byte>? Copy(ReadOnlyMemory<byte>? bytes) =>
        bytes is { } present ? new ReadOnlyMemory<byte>(present.ToArray()) : bytes;

    private static ReadOnlyMemory<byte>? Bytes(byte[]? array) => array is null ? default(ReadOnlyMemory<byte>?) : array;

    private static ReadOnlyMemory<byte>? Bytes(string? text)
    {
        // Not by "?:", where null would become empty bytes.
        if (text is null)
        {
            return null;
        }

        return Encoding.UTF8.GetBytes(text);
    }
}

/// <summary>The partition, offset and timestamp of a delivered record.</summary>
/// <param name="Offset">
/// The offset; -1 if the broker did not report it (with acks=0, or for a duplicate that it no longer tracks).
/// </param>
/// <param name="TimestampMs">
/// The broker's timestamp if the topic uses LogAppendTime, otherwise the record's timestamp.
/// </param>
public sealed record RecordMetadata(TopicPartition Partition, long Offset, long TimestampMs);

/// <summary>The result of a delivery: either the record's metadata or an error.</summary>
public readonly record struct DeliveryReport(RecordMetadata? Metadata, Exception? Error);

/// <summary>Who wants to know about one record's delivery.</summary>
internal readonly record struct Delivery(TaskCompletionSource<RecordMetadata>? Task, Action<DeliveryReport>? Callback, long TimestampMs, Activity? Activity = null)
{
    public bool IsWanted => Task is not null || Callback is not null || Activity is not null;

    public void Succeed(RecordMetadata metadata, ILogger log)
    {
        ClientTelemetry.EndSending(Activity, metadata, null);
        Task?.TrySetResult(metadata);
        Notify(new DeliveryReport(metadata, null), log);
    }

    public void Fail(Exception error, ILogger log)
    {
        ClientTelemetry.EndSending(Activity, null, error);
        Task?.TrySetException(error);
        Notify(new DeliveryReport(null, error), log);
    }

    private void Notify(DeliveryReport report, ILogger log)
    {
        try
        {
            Callback?.Invoke(report);
        }
        catch (Exception error)
        {
            ClientTrace.CallbackFailed(log, error);
        }
    }
}
