using System.Numerics;

namespace ActorBroker.Connectors.Datagen.Generators;

/// <summary>SplitMix64. Unlike that of <see cref="Random"/>, its whole state is one number, which an offset can store.</summary>
internal sealed class SeededRandom
{
    private const long Increment = unchecked((long)0x9E3779B97F4A7C15);

    public long State { get; set; }

    /// <summary>Returns the first state of one of the independent sequences of a seed.</summary>
    public static long Derive(long seed, int index) => (long)new SeededRandom { State = unchecked(seed + (index * Increment)) }.NextBits();

    public ulong NextBits()
    {
        var bits = (ulong)(State = unchecked(State + Increment));
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return bits ^ (bits >> 31);
    }

    /// <summary>Returns a number from 0 up to, but excluding, the count.</summary>
    public int Next(int count) => (int)Next(0, count);

    /// <summary>Returns a number from the minimum up to, but excluding, the end.</summary>
    public long Next(long min, long end) => unchecked(min + (long)Math.BigMul(NextBits(), (ulong)(end - min), out ulong _));

    /// <inheritdoc cref="Next(long, long)"/>
    public BigInteger NextBig(BigInteger min, BigInteger end)
    {
        // The extra bytes make the remainder's bias negligible.
        var count = end - min;
        return min + (new BigInteger(NextBytes(count.GetByteCount() + sizeof(long)), isUnsigned: true) % count);
    }

    /// <summary>Returns a number from 0 up to, but excluding, 1.</summary>
    public double NextDouble() => (NextBits() >> 11) / (double)(1L << 53);

    public byte[] NextBytes(int count)
    {
        var bytes = new byte[count];
        for (var i = 0; i < count; i++)
        {
            bytes[i] = (byte)NextBits();
        }

        return bytes;
    }
}
