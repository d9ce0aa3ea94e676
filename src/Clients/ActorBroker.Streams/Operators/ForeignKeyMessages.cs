using System.Buffers;
using System.Buffers.Binary;

namespace ActorBroker.Streams;

/// <summary>What a left row requests from the task of its foreign key. The numbers are stored in topics.</summary>
internal enum ForeignKeyInstruction : byte
{
    Unsubscribe = 0,
    UnsubscribeAndRespond = 1,
    SubscribeAndRespond = 2,
    SubscribeAndRespondIfPresent = 3,
}

/// <param name="Hash">The hash of the left value; null if the row is deleted.</param>
/// <param name="Partition">The left row's partition.</param>
internal sealed record ForeignKeySubscription(ForeignKeyInstruction Instruction, UInt128? Hash, byte[] PrimaryKey, int Partition);

/// <param name="Partition">The partition to respond to, which is not serialized.</param>
internal sealed record ForeignKeyResponse(UInt128? Hash, byte[]? Row, int Partition = 0);

/// <summary>The bytes of a foreign-key join's topics and store.</summary>
internal static class ForeignKeyMessages
{
    private const byte NoHash = 0x80;
    private const byte SubscriptionVersion = 1;
    private const byte ResponseVersion = 0;

    /// <summary>Marks a right value of zero bytes, which Java's format cannot distinguish from a missing row.</summary>
    private const byte EmptyRow = 0x40;

    public static Serde<ForeignKeySubscription> Subscriptions { get; } = StreamSerdes.Create(Write, ReadSubscription);

    public static Serde<ForeignKeyResponse> Responses { get; } = StreamSerdes.Create(Write, ReadResponse);

    public static byte[] StoreKey(byte[] foreignKey, byte[] primaryKey) =>
        [.. StreamSerdes.Int32.Serialize(foreignKey.Length), .. foreignKey, .. primaryKey];

    private static void Write(ForeignKeySubscription subscription, IBufferWriter<byte> output)
    {
        output.PutByte(SubscriptionVersion | (subscription.Hash is null ? NoHash : 0));
        output.PutByte((byte)subscription.Instruction);
        WriteHash(subscription.Hash, output);
        output.Write(subscription.PrimaryKey);
        output.PutInt32(subscription.Partition);
    }

    private static void Write(ForeignKeyResponse response, IBufferWriter<byte> output)
    {
        output.PutByte(ResponseVersion | (response.Hash is null ? NoHash : 0) | (response.Row is [] ? EmptyRow : 0));
        WriteHash(response.Hash, output);
        output.Write(response.Row);
    }

    private static void WriteHash(UInt128? hash, IBufferWriter<byte> output)
    {
        if (hash is { } value)
        {
            BinaryPrimitives.WriteUInt128BigEndian(output.GetSpan(16), value);
            output.Advance(16);
        }
    }

    private static ForeignKeySubscription ReadSubscription(ReadOnlySpan<byte> input)
    {
        var header = input.TakeBytes(2);
        var hash = ReadHash(ref input, header[0], SubscriptionVersion);
        return new((ForeignKeyInstruction)header[1], hash, input.TakeBytes(input.Length - 4).ToArray(), input.TakeInt32());
    }

    private static ForeignKeyResponse ReadResponse(ReadOnlySpan<byte> input)
    {
        var header = input.TakeBytes(1)[0];
        var hash = ReadHash(ref input, header & ~EmptyRow, ResponseVersion);
        return new(hash, input.IsEmpty && (header & EmptyRow) == 0 ? null : input.ToArray());
    }

    private static UInt128? ReadHash(ref ReadOnlySpan<byte> input, int header, byte version)
    {
        if ((header & ~NoHash) != version)
        {
            throw new FormatException($"A foreign-key join's record has version {header & ~NoHash}; only {version} is supported.");
        }

        return (header & NoHash) == 0 ? BinaryPrimitives.ReadUInt128BigEndian(input.TakeBytes(16)) : null;
    }
}
