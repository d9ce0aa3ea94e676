using System.Buffers;
using System.Buffers.Binary;

namespace ActorBroker.Streams;

/// <summary>The fields of the rows that docs/formats/streams-state.md describes.</summary>
internal static class StoreBytes
{
    public const int TimeSize = sizeof(long);

    public static ArrayBufferWriter<byte> Restart(this ArrayBufferWriter<byte> output)
    {
        output.ResetWrittenCount();
        return output;
    }

    public static ArrayBufferWriter<byte> AddBytes(this ArrayBufferWriter<byte> output, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(output.GetSpan(bytes.Length));
        output.Advance(bytes.Length);
        return output;
    }

    public static ArrayBufferWriter<byte> AddInt32(this ArrayBufferWriter<byte> output, int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), value);
        output.Advance(sizeof(int));
        return output;
    }

    public static ArrayBufferWriter<byte> AddInt64(this ArrayBufferWriter<byte> output, long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(output.GetSpan(sizeof(long)), value);
        output.Advance(sizeof(long));
        return output;
    }

    /// <summary>Adds a key after its length, so that its rows never interleave with those of a longer key.</summary>
    public static ArrayBufferWriter<byte> AddKey(this ArrayBufferWriter<byte> output, ReadOnlySpan<byte> key) =>
        output.AddInt32(key.Length).AddBytes(key);

    /// <summary>Adds a number with its sign bit inverted, so that byte order is numeric order.</summary>
    public static ArrayBufferWriter<byte> AddTime(this ArrayBufferWriter<byte> output, long time) => output.AddInt64(time ^ long.MinValue);

    public static long ReadTime(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(bytes) ^ long.MinValue;

    public static byte[] OfTime(long time) => new ArrayBufferWriter<byte>(TimeSize).AddTime(time).WrittenSpan.ToArray();
}
