using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ActorBroker.Records;

namespace ActorBroker.Queues.Paging;

/// <summary>A node of a <see cref="PagedMap{TValue}"/>: sorted items of one width, each a key and then its value or its child.</summary>
/// <remarks>The header has a checksum, the number of items and their width. All sizes are in words of 64 bits.</remarks>
internal sealed class Page(int bytes)
{
    public const int KeyWords = 2;

    private const int HeaderWords = 3;

    private readonly long[] words = new long[bytes / sizeof(long)];

    /// <summary>Gets or sets what evicts the page under its owner's lock; null while the page is unused.</summary>
    public Action<Page>? Evict { get; set; }

    public long Id { get; set; }

    public bool IsDirty { get; set; }

    public bool WasUsed { get; set; }

    public int Count => (int)words[1];

    public int Width => (int)words[2];

    public int Capacity => (words.Length - HeaderWords) / Width;

    public Span<byte> Bytes => MemoryMarshal.AsBytes(words.AsSpan());

    public bool IsIntact => words[0] == Checksum;

    private long Checksum => Crc32C.Compute(Bytes[sizeof(long)..]) + Id;

    public void Seal() => words[0] = Checksum;

    public void Reset(int width)
    {
        words[2] = width;
        Truncate(0);
    }

    public Span<long> Items(int index, int count) => words.AsSpan(HeaderWords + (index * Width), count * Width);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public PageKey KeyAt(int index)
    {
        var start = HeaderWords + (index * Width);
        return new(words[start], words[start + 1]);
    }

    public long ChildAt(int index) => words[HeaderWords + (index * Width) + KeyWords];

    /// <summary>Returns the index of the last item at or below a key, or -1. The first child also has all lower keys.</summary>
    public int Floor(PageKey key, bool isLeaf)
    {
        var low = isLeaf ? 0 : 1;
        var high = Count;

        if (low + 1 < high && key.IsBelow(KeyAt(low + 1)))
        {
            high = low + 1;
        }

        // Most keys are taken from the front or appended, so those places are tried first.
        for (var probe = high - 1; low < high; probe = (low + high) >>> 1)
        {
            if (key.IsBelow(KeyAt(probe)))
            {
                high = probe;
            }
            else
            {
                low = probe + 1;
            }
        }

        return low - 1;
    }

    public void Insert(int index, ReadOnlySpan<long> items)
    {
        var added = items.Length / Width;
        Items(index, Count - index).CopyTo(Items(index + added, Count - index));
        items.CopyTo(Items(index, added));
        words[1] += added;
        IsDirty = true;
    }

    public void RemoveAt(int index)
    {
        Items(index + 1, Count - index - 1).CopyTo(Items(index, Count - index));
        Truncate(Count - 1);
    }

    public void Truncate(int count)
    {
        words[1] = count;
        IsDirty = true;
    }
}

/// <summary>The key of a <see cref="PagedMap{TValue}"/>, ordered by its first and then by its second number.</summary>
internal readonly record struct PageKey(long High, long Low = 0)
{
    public static PageKey Min => new(long.MinValue, long.MinValue);

    public static PageKey Of(Guid id) => MemoryMarshal.Cast<Guid, PageKey>(new ReadOnlySpan<Guid>(in id))[0];

    public bool IsBelow(PageKey other) => High < other.High || (High == other.High && Low < other.Low);
}
