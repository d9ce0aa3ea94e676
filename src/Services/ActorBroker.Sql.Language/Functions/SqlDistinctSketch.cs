using System.Buffers.Binary;
using System.Numerics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Functions;

/// <summary>
/// The bounded state of COUNT_DISTINCT: up to 1,024 little-endian 64-bit hashes, and after that the 16,384 one-byte
/// registers of a HyperLogLog. The state is stored, so the hash function must not change.
/// </summary>
internal static class SqlDistinctSketch
{
    private const int MaxHashes = 1024;
    private const int IndexBits = 14;
    private const int Registers = 1 << IndexBits;

    public static SqlAggregation Aggregation { get; } = new(
        SqlType.Bytes, Array.Empty<byte>(), (state, value) => Add((byte[])state!, Hash(value)), (x, y) => Merge((byte[])x!, (byte[])y!))
    {
        Result = state => Estimate((byte[])state!),
    };

    private static byte[] Add(byte[] state, ulong hash)
    {
        if (state.Length == Registers)
        {
            return state[hash % Registers] >= Rank(hash) ? state : Record([.. state], hash);
        }

        if (Hashes(state).Contains(hash))
        {
            return state;
        }

        Array.Resize(ref state, state.Length + sizeof(ulong));
        BinaryPrimitives.WriteUInt64LittleEndian(state.AsSpan(^sizeof(ulong)), hash);
        return state.Length <= MaxHashes * sizeof(ulong) ? state : Hashes(state).Aggregate(new byte[Registers], Record);
    }

    private static byte[] Merge(byte[] left, byte[] right) => left.Length < right.Length ? Merge(right, left)
        : right.Length == Registers ? [.. left.Zip(right, Math.Max)]
        : Hashes(right).Aggregate(left, Add);

    private static long Estimate(byte[] state)
    {
        if (state.Length != Registers)
        {
            return state.Length / sizeof(ulong);
        }

        var empty = state.AsSpan().Count((byte)0);
        var linear = Registers * Math.Log((double)Registers / empty);
        if (linear <= 3 * Registers)
        {
            return (long)Math.Round(linear);
        }

        double sum = empty;
        for (int rank = 1, remaining = Registers - empty; remaining > 0; rank++)
        {
            var count = state.AsSpan().Count((byte)rank);
            sum += Math.ScaleB(count, -rank);
            remaining -= count;
        }

        return (long)Math.Round((double)Registers * Registers / (2 * Math.Log(2) * sum));
    }

    private static IEnumerable<ulong> Hashes(byte[] state) => Enumerable.Range(0, state.Length / sizeof(ulong))
        .Select(i => BinaryPrimitives.ReadUInt64LittleEndian(state.AsSpan(i * sizeof(ulong))));

    private static byte Rank(ulong hash) => (byte)(BitOperations.LeadingZeroCount(hash | (Registers - 1)) + 1);

    private static byte[] Record(byte[] registers, ulong hash)
    {
        registers[hash % Registers] = Math.Max(registers[hash % Registers], Rank(hash));
        return registers;
    }

    private static ulong Hash(object? value) => value switch
    {
        null => 0,
        object?[] items => items.Aggregate(Mix(1), (hash, item) => Mix(hash + Hash(item))),
        SqlStruct fields => Hash(fields.Values),
        SqlMap map => map.Aggregate(Mix(2), (hash, entry) => hash + Mix(Mix(Hash(entry.Key)) + Hash(entry.Value))),
        _ => SqlValues.ToText(value).Aggregate(Mix(3), (hash, character) => Mix(hash + character)),
    };

    // The finalizer of SplitMix64.
    private static ulong Mix(ulong x)
    {
        x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9;
        x = (x ^ (x >> 27)) * 0x94D049BB133111EB;
        return x ^ (x >> 31);
    }
}
