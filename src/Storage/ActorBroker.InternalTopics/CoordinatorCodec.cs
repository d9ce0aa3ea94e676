using ActorBroker.Coordination;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.InternalTopics;

/// <summary>
/// The records of one kind of coordinator in Kafka's bytes. A key starts with the type of the record, an int16, and a value with its version. No value: a
/// tombstone.
/// </summary>
public abstract class CoordinatorCodec<TRecord>
    where TRecord : class
{
    /// <summary>Keys have no other.</summary>
    protected const short KeyVersion = 0;

    /// <summary>A record that changes nothing, for a write that only has to be committed.</summary>
    /// <exception cref="NotSupportedException">The kind has no reads that need one (<see cref="CoordinatorEvent.Request.MustBeCurrent"/>).</exception>
    public virtual TRecord Placeholder => throw new NotSupportedException($"{GetType().Name} has no no-op record.");

    /// <summary>The id whose coordinator keeps the record.</summary>
    public abstract string IdOf(TRecord record);

    /// <summary>Null when the record is of a kind that is left alone.</summary>
    /// <exception cref="ProtocolException">The bytes are not what their version says.</exception>
    public abstract TRecord? Decode(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value);

    /// <summary>Whether all that was written of the id before the record is of no use any more.</summary>
    public virtual bool IsBeginning(TRecord record) => false;

    /// <summary>One batch of these records.</summary>
    /// <param name="transaction">The producer in whose transaction they are; null for none.</param>
    public byte[] EncodeBatch(IReadOnlyList<TRecord> records, long nowMs, ProducerIdentity? transaction = null)
    {
        using var builder = new RecordBatchBuilder(transaction is { } producer
            ? new BatchProperties { ProducerId = producer.Id.Value, ProducerEpoch = producer.Epoch.Value, BaseSequence = 0, IsTransactional = true }
            : BatchProperties.Default);
        using var writer = new ProtocolWriter();
        foreach (var record in records)
        {
            var key = EncodeKey(record, writer);
            builder.Append(nowMs, key, EncodeValue(record, writer));
        }

        return builder.BuildArray();
    }

    protected abstract byte[] EncodeKey(TRecord record, ProtocolWriter writer);

    protected abstract byte[]? EncodeValue(TRecord record, ProtocolWriter writer);

    protected static byte[] Encode(ProtocolWriter writer, IRecordKey key)
    {
        writer.Reset();
        writer.WriteInt16(key.RecordType);
        key.Write(writer, KeyVersion);
        return writer.ToArray();
    }

    protected static byte[] Encode(ProtocolWriter writer, short version, IRecordValue value)
    {
        writer.Reset();
        writer.WriteInt16(version);
        value.Write(writer, version);
        return writer.ToArray();
    }

    protected internal static TValue Decode<TValue>(ReadOnlyMemory<byte> value)
        where TValue : IRecordValue, new()
    {
        var reader = new ProtocolReader(value);
        var version = reader.ReadInt16();
        var message = new TValue();
        message.Read(ref reader, version);
        return message;
    }
}
