using System.Text;

namespace ActorBroker.Coordination.Subscriptions;

/// <summary>A set of characters, of which only those below 128 are kept: names of topics have no others.</summary>
internal readonly record struct AsciiSet(UInt128 Bits)
{
    public static AsciiSet All => new(UInt128.MaxValue);

    public static AsciiSet operator |(AsciiSet left, AsciiSet right) => new(left.Bits | right.Bits);

    public static AsciiSet operator ~(AsciiSet set) => new(~set.Bits);

    public static AsciiSet Of(int codePoint) => Range(codePoint, codePoint);

    /// <summary>Both ends belong to it.</summary>
    public static AsciiSet Range(int first, int last)
    {
        var bits = UInt128.Zero;
        for (var character = first; character <= Math.Min(last, 127); character++)
        {
            bits |= UInt128.One << character;
        }

        return new AsciiSet(bits);
    }

    /// <param name="ranges">Pairs of first and last characters, such as <c>azAZ</c>.</param>
    public static AsciiSet Ranges(string ranges)
    {
        var set = default(AsciiSet);
        for (var pair = 0; pair < ranges.Length; pair += 2)
        {
            set |= Range(ranges[pair], ranges[pair + 1]);
        }

        return set;
    }

    /// <summary>With the other case of each letter.</summary>
    public AsciiSet IgnoringCase()
    {
        var upper = Bits & Range('A', 'Z').Bits;
        var lower = Bits & Range('a', 'z').Bits;
        return new AsciiSet(Bits | (upper << 32) | (lower >> 32));
    }

    /// <summary>Writes it as a class of .NET's regular expressions.</summary>
    public void WriteTo(StringBuilder pattern)
    {
        if (Bits == UInt128.Zero)
        {
            pattern.Append(@"[^\s\S]");
            return;
        }

        pattern.Append('[');
        for (var first = 0; first < 128; first++)
        {
            if (!Contains(first))
            {
                continue;
            }

            var last = first;
            while (last < 127 && Contains(last + 1))
            {
                last++;
            }

            pattern.Append(@"\x").Append(first.ToString("X2"));
            if (last > first)
            {
                pattern.Append(@"-\x").Append(last.ToString("X2"));
            }

            first = last;
        }

        pattern.Append(']');
    }

    private bool Contains(int character) => ((Bits >> character) & UInt128.One) != UInt128.Zero;
}
