namespace ActorBroker.Streams;

/// <summary>The keys that a scan visits, and its direction.</summary>
/// <param name="From">The inclusive lower bound.</param>
/// <param name="To">The exclusive upper bound; null if there is none.</param>
internal readonly record struct StoreKeyRange(byte[] From, byte[]? To, bool Descending = false)
{
    public static StoreKeyRange All => new([], null);

    public bool IsEmpty => !Contains(From);

    /// <summary>Returns the lowest key above all keys with a prefix, or null if there is none.</summary>
    public static byte[]? EndOfPrefix(ReadOnlySpan<byte> prefix) =>
        prefix.TrimEnd(byte.MaxValue) is [.. var start, var last] ? [.. start, (byte)(last + 1)] : null;

    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(From) >= 0 && (To is null || key.SequenceCompareTo(To) < 0);

    /// <summary>Returns the part of this range that is also between two other bounds.</summary>
    public StoreKeyRange Within(byte[] from, byte[]? to) => new(
        from.AsSpan().SequenceCompareTo(From) > 0 ? from : From,
        To is null || (to is not null && to.AsSpan().SequenceCompareTo(To) < 0) ? to : To,
        Descending);

    /// <summary>Returns what remains after the scan has visited a key.</summary>
    public StoreKeyRange After(byte[] key) => Descending ? this with { To = key } : this with { From = [.. key, 0] };

    /// <summary>Compares two keys in the scan's direction.</summary>
    public int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) =>
        Descending ? right.SequenceCompareTo(left) : left.SequenceCompareTo(right);
}
