using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Connect;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>Derives new ids from a record's place in Kafka, so that a record that is delivered again replaces its own document.</summary>
internal sealed class PositionIds(string connector)
{
    private readonly Dictionary<SinkPartition, byte[]> seeds = [];

    /// <param name="topicId">Distinguishes a topic from an earlier one with its name.</param>
    public void Open(SinkPartition partition, string? topicId) =>
        seeds[partition] = SHA256.HashData(Encoding.UTF8.GetBytes($"{connector}\n{topicId}\n{partition}"));

    public void Close(SinkPartition partition) => seeds.Remove(partition);

    /// <summary>Returns the record's time in seconds, followed by the sum of its offset and a hash of its partition.</summary>
    public BsonValue ObjectIdOf(SinkRecord record)
    {
        var id = new byte[12];
        BinaryPrimitives.WriteUInt32BigEndian(id, uint.CreateSaturating(record.Record.Timestamp / 1000 ?? 0));
        var start = BinaryPrimitives.ReadUInt64BigEndian(seeds[record.Origin]) >> 1;
        BinaryPrimitives.WriteUInt64BigEndian(id.AsSpan(4), start + (ulong)record.Offset);
        return new ObjectId(id);
    }

    /// <summary>Returns a hash in the form of a random UUID (RFC 9562, version 4).</summary>
    public Guid UuidOf(SinkRecord record)
    {
        var hash = SHA256.HashData([.. seeds[record.Origin], .. ObjectIdOf(record).AsObjectId.ToByteArray()]);
        (hash[6], hash[8]) = ((byte)((hash[6] & 0x0F) | 0x40), (byte)((hash[8] & 0x3F) | 0x80));
        return new(hash.AsSpan(0, 16), bigEndian: true);
    }
}
