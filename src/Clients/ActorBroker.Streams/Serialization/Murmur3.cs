using System.Buffers.Binary;
using System.Numerics;

namespace ActorBroker.Streams;

/// <summary>MurmurHash3 x64 128 with Kafka Streams' seed, which identifies a left row's value in a foreign-key join.</summary>
internal static class Murmur3
{
    private const ulong Seed = 104729;
    private const ulong C1 = 0x87c37b91114253d5;
    private const ulong C2 = 0x4cf5ad432745937f;

    public static UInt128 Hash(ReadOnlySpan<byte> data)
    {
        var (first, second, length) = (Seed, Seed, (ulong)data.Length);
        for (; data.Length >= 16; data = data[16..])
        {
            first = ((BitOperations.RotateLeft(first ^ Mix(data, C1, 31, C2), 27) + second) * 5) + 0x52dce729;
            second = ((BitOperations.RotateLeft(second ^ Mix(data[8..], C2, 33, C1), 31) + first) * 5) + 0x38495ab5;
        }

        Span<byte> tail = stackalloc byte[16];
        tail.Clear();
        data.CopyTo(tail);
        first ^= Mix(tail, C1, 31, C2) ^ length;
        second ^= Mix(tail[8..], C2, 33, C1) ^ length;
        first += second;
        second = Avalanche(second + first);
        first = Avalanche(first) + second;
        return new UInt128(first, second + first);
    }

    private static ulong Mix(ReadOnlySpan<byte> bytes, ulong before, int rotation, ulong after) =>
        BitOperations.RotateLeft(BinaryPrimitives.ReadUInt64LittleEndian(bytes) * before, rotation) * after;

    private static ulong Avalanche(ulong hash)
    {
        hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccd;
        hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53;
        return hash ^ (hash >> 33);
    }
}
