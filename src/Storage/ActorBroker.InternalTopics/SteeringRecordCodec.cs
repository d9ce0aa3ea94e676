using System.Buffers.Binary;
using System.Text.Json;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.GroupRecords;

namespace ActorBroker.InternalTopics;

/// <summary>The record of a group's pause and pending move. See docs/formats/steering.md.</summary>
internal static class SteeringRecordCodec
{
    /// <summary>The key type, which is far above those of Kafka.</summary>
    public const short Type = 1000;

    /// <summary>Turns the key of a classic group, which has the same fields, into that of its steering record.</summary>
    public static byte[] WithType(byte[] key)
    {
        BinaryPrimitives.WriteInt16BigEndian(key, Type);
        return key;
    }

    public static byte[] EncodeValue(GroupSteering steering) =>
        [0, 0, .. JsonSerializer.SerializeToUtf8Bytes(steering, SteeringJson.Default.GroupSteering)];

    /// <exception cref="ProtocolException">The value is not valid.</exception>
    public static GroupRecord Decode(ref ProtocolReader key, ReadOnlyMemory<byte>? value) =>
        new GroupRecord.Steering(GroupRecordParts.Key<GroupMetadataKey>(ref key).Group, value is { } bytes ? Parse(bytes.Span) : null);

    private static GroupSteering Parse(ReadOnlySpan<byte> value)
    {
        try
        {
            return (value is [0, 0, .. var json] ? JsonSerializer.Deserialize(json, SteeringJson.Default.GroupSteering) : null)
                ?? throw new ProtocolException("The steering record has an unknown version.");
        }
        catch (JsonException error)
        {
            throw new ProtocolException($"The steering record is not valid: {error.Message}");
        }
    }
}
