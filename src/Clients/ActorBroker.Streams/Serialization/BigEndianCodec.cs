using System.Buffers;
using System.Buffers.Binary;

namespace ActorBroker.Streams;

/// <summary>Writes and reads the fields of Kafka Streams' internal records.</summary>
internal static class BigEndianCodec
{
    public static void PutInt32(this IBufferWriter<byte> output, int value) => StreamSerdes.Int32.Serialize(value, output);

    public static void PutInt64(this IBufferWriter<byte> output, long value) => StreamSerdes.Int64.Serialize(value, output);

    public static void PutByte(this IBufferWriter<byte> output, int value) => output.Write([(byte)value]);

    /// <summary>Writes the length, which is -1 for null, and the bytes.</summary>
    public static void PutSized(this IBufferWriter<byte> output, byte[]? bytes)
    {
        output.PutInt32(bytes?.Length ?? -1);
        output.Write(bytes);
    }

    public static ReadOnlySpan<byte> TakeBytes(this ref ReadOnlySpan<byte> input, int length)
    {
        var bytes = input[..length];
        input = input[length..];
        return bytes;
    }

    public static int TakeInt32(this ref ReadOnlySpan<byte> input) => BinaryPrimitives.ReadInt32BigEndian(input.TakeBytes(4));

    public static long TakeInt64(this ref ReadOnlySpan<byte> input) => BinaryPrimitives.ReadInt64BigEndian(input.TakeBytes(8));

    public static byte[]? TakeSized(this ref ReadOnlySpan<byte> input) =>
        input.TakeInt32() is >= 0 and var length ? input.TakeBytes(length).ToArray() : null;

    public static byte[]? BytesOrNull<T>(this Serde<T> serde, Maybe<T> value) => value.HasValue ? serde.Serialize(value.Value) : null;

    public static Maybe<T> ValueOrNull<T>(this Serde<T> serde, byte[]? bytes) => bytes is null ? default : new(serde.Deserialize(bytes));
}
