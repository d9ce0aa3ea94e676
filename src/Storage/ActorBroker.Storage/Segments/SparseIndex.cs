using System.Buffers.Binary;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>An index file of a segment: sorted fixed-size entries, big-endian. The file is the truth; only entries that were not written to
/// it yet are kept in memory, so that a partition pays for its index only while it is appended to. Written by the log's writer, read by
/// everybody through an <see cref="IndexView"/>. See docs/formats/indexes.md.</summary>
internal sealed class SparseIndex(LogFile file, int entrySize, int persisted)
{
    /// <summary>Entry of .index: relative offset and position, int32 each.</summary>
    public const int OffsetEntrySize = 8;

    /// <summary>Entry of .timeindex: timestamp int64, relative offset int32.</summary>
    public const int TimeEntrySize = 12;

    /// <summary>Entries that gather in memory before they are written. A crash loses them; recovery makes them again.</summary>
    private const int MaxPending = 256;
    private const int InitialPending = 8;

    private byte[] pending = [];
    private int pendingCount;
    private bool unsynced;
    private long? lastTimestamp;

    public LogFile File => file;

    public int Count { get; private set; } = persisted;

    public int SizeInBytes => Count * entrySize;

    public IndexView View => new(file, entrySize, Count - pendingCount, pending, pendingCount);

    /// <summary>Whether so many entries have gathered that they should be written. A full disk is retried once per such batch.</summary>
    public bool WantsWrite => pendingCount > 0 && pendingCount % MaxPending == 0;

    /// <summary>Whether entries were written that no <see cref="Sync"/> has covered.</summary>
    public bool IsUnsynced => Volatile.Read(ref unsynced);

    /// <summary>
    /// Gets the last timestamp of a time index, or null if it is empty. It is cached because records that are older than their
    /// predecessors add no entry, and each of their appends would read the file. Only the writer may use it.
    /// </summary>
    public long? LastTimestamp => lastTimestamp ??= View.TryGetTimeEntry(Count - 1, out var timestamp, out _) ? timestamp : null;

    /// <summary>Adds an entry, in memory.</summary>
    public void Append(ReadOnlySpan<byte> entry)
    {
        var at = pendingCount * entrySize;
        if (at == pending.Length)
        {
            // Views of before hold the old array: entries are never changed in place, only added after what a view counts.
            var larger = new byte[Math.Max(at * 2, InitialPending * entrySize)];
            pending.CopyTo(larger, 0);
            pending = larger;
        }
        entry.CopyTo(pending.AsSpan(at));
        pendingCount++;
        Count++;
        lastTimestamp = null;
    }

    /// <summary>Writes the gathered entries to the file; without entries no file is made.</summary>
    public void WritePending()
    {
        if (pendingCount == 0)
        {
            return;
        }

        file.Write(pending.AsSpan(0, pendingCount * entrySize), (long)(Count - pendingCount) * entrySize);
        Volatile.Write(ref unsynced, true);
        pending = [];
        pendingCount = 0;
    }

    /// <summary>Notes that the file may hold entries that an earlier process wrote and did not sync.</summary>
    public void MarkUnsynced() => Volatile.Write(ref unsynced, true);

    public void NoteSynced() => Volatile.Write(ref unsynced, false);

    /// <summary>Makes the written entries survive a power failure.</summary>
    public void Sync()
    {
        if (!IsUnsynced)
        {
            return;
        }

        Volatile.Write(ref unsynced, false);
        file.Sync();
    }

    /// <summary>Keeps the first <paramref name="count"/> entries.</summary>
    public void TruncateTo(int count)
    {
        if (count >= Count)
        {
            return;
        }

        var persistedCount = Count - pendingCount;
        pending = count <= persistedCount ? [] : pending.AsSpan(0, (count - persistedCount) * entrySize).ToArray();
        pendingCount = Math.Max(0, count - persistedCount);
        Count = count;
        lastTimestamp = null;
        if (count < persistedCount)
        {
            file.SetLength((long)count * entrySize);
        }
    }

    public static void WriteOffsetEntry(Span<byte> entry, int relativeOffset, int position)
    {
        BinaryPrimitives.WriteInt32BigEndian(entry, relativeOffset);
        BinaryPrimitives.WriteInt32BigEndian(entry[4..], position);
    }

    public static void WriteTimeEntry(Span<byte> entry, long timestamp, int relativeOffset)
    {
        BinaryPrimitives.WriteInt64BigEndian(entry, timestamp);
        BinaryPrimitives.WriteInt32BigEndian(entry[8..], relativeOffset);
    }
}

/// <summary>What an index holds at one moment; usable while the writer goes on.</summary>
internal readonly struct IndexView(LogFile file, int entrySize, int persisted, byte[] pending, int pendingCount)
{
    /// <summary>Entries that one read brings in during a search.</summary>
    private const int BlockEntries = 128;

    /// <summary>After so many the search halves: keys may rise by leaps.</summary>
    private const int MaxGuesses = 3;

    private const int NowhereNear = -1;

    public int Count => persisted + pendingCount;

    public bool TryGetOffsetEntry(int index, out int relativeOffset, out int position)
    {
        Span<byte> entry = stackalloc byte[SparseIndex.OffsetEntrySize];
        if (!TryRead(index, entry))
        {
            relativeOffset = position = 0;
            return false;
        }
        relativeOffset = BinaryPrimitives.ReadInt32BigEndian(entry);
        position = BinaryPrimitives.ReadInt32BigEndian(entry[4..]);
        return true;
    }

    /// <summary>Copies the positions of consecutive entries of .index, and returns their number. More entries may follow.</summary>
    public int ReadPositions(int first, Span<int> positions)
    {
        Span<byte> entries = stackalloc byte[BlockEntries * SparseIndex.OffsetEntrySize];
        var count = Math.Clamp((first < persisted ? persisted : Count) - first, 0, Math.Min(BlockEntries, positions.Length));
        if (first < persisted)
        {
            count = file.Read(entries[..(count * entrySize)], (long)first * entrySize) / entrySize;
        }
        else
        {
            entries = pending.AsSpan((first - persisted) * entrySize);
        }

        for (var i = 0; i < count; i++)
        {
            positions[i] = (int)Key(entries, i, sizeof(int), isInt64: false);
        }

        return count;
    }

    public bool TryGetTimeEntry(int index, out long timestamp, out int relativeOffset)
    {
        Span<byte> entry = stackalloc byte[SparseIndex.TimeEntrySize];
        if (!TryRead(index, entry))
        {
            timestamp = relativeOffset = 0;
            return false;
        }
        timestamp = BinaryPrimitives.ReadInt64BigEndian(entry);
        relativeOffset = BinaryPrimitives.ReadInt32BigEndian(entry[8..]);
        return true;
    }

    /// <summary>The index of the last entry of .index whose relative offset is not above; -1 when there is none.</summary>
    public int FloorByOffset(int relativeOffset) => Floor(relativeOffset, 0, isInt64: false, NowhereNear);

    /// <summary>The index of the last entry of .index whose position is not above; -1 when there is none.</summary>
    /// <param name="near">The index of an entry that is probably a little below; the search begins there.</param>
    public int FloorByPosition(int position, int near = NowhereNear) => Floor(position, 4, isInt64: false, near);

    /// <summary>The index of the last entry of .timeindex whose timestamp is not above; -1 when there is none.</summary>
    public int FloorByTimestamp(long timestamp) => Floor(timestamp, 0, isInt64: true, NowhereNear);

    /// <summary>Reads blocks of entries. How the keys of one rise tells where the next one should be: in most indexes that is the right one, where halving would take ten reads.</summary>
    private int Floor(long target, int keyAt, bool isInt64, int near)
    {
        if (pendingCount > 0 && Key(pending, 0, keyAt, isInt64) <= target)
        {
            return persisted + FloorIn(pending.AsSpan(0, pendingCount * entrySize), target, keyAt, isInt64);
        }

        Span<byte> block = stackalloc byte[BlockEntries * SparseIndex.TimeEntrySize];
        int low = 0, high = persisted; // the answer is in [low - 1, high)
        for (var guesses = 0; high > low; guesses++)
        {
            var length = Math.Min(BlockEntries, high - low);
            var start = near == NowhereNear ? low + ((high - low - length) / 2) : Math.Clamp(near, low, high - length);
            // Missing entries were truncated after the view was taken: they were above everything that this view may still read.
            var count = file.Read(block[..(length * entrySize)], (long)start * entrySize) / entrySize;
            if (count == 0 || Key(block, 0, keyAt, isInt64) > target)
            {
                high = start;
            }
            else if (count < length || start + count == high || Key(block, count - 1, keyAt, isInt64) > target)
            {
                return start + FloorIn(block[..(count * entrySize)], target, keyAt, isInt64);
            }
            else
            {
                low = start + count;
            }

            near = guesses < MaxGuesses && count > 1 ? Guess(block, start, count, target, keyAt, isInt64) : NowhereNear;
        }

        return low - 1;
    }

    /// <summary>Where the block that holds the target begins if the keys go on as in this one.</summary>
    private int Guess(ReadOnlySpan<byte> block, int start, int count, long target, int keyAt, bool isInt64)
    {
        var first = Key(block, 0, keyAt, isInt64);
        var rise = (double)(Key(block, count - 1, keyAt, isInt64) - first) / (count - 1);
        return rise <= 0 ? NowhereNear : (int)Math.Clamp(start + ((target - first) / rise) - (BlockEntries / 2), 0, int.MaxValue);
    }

    private int FloorIn(ReadOnlySpan<byte> entries, long target, int keyAt, bool isInt64)
    {
        int low = 0, high = entries.Length / entrySize;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Key(entries, middle, keyAt, isInt64) > target)
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }
        return low - 1;
    }

    private long Key(ReadOnlySpan<byte> entries, int index, int keyAt, bool isInt64)
    {
        var bytes = entries[(index * entrySize + keyAt)..];
        return isInt64 ? BinaryPrimitives.ReadInt64BigEndian(bytes) : BinaryPrimitives.ReadInt32BigEndian(bytes);
    }

    private bool TryRead(int index, Span<byte> entry)
    {
        if (index < 0 || index >= Count)
        {
            return false;
        }

        if (index >= persisted)
        {
            pending.AsSpan((index - persisted) * entrySize, entrySize).CopyTo(entry);
            return true;
        }
        return file.Read(entry[..entrySize], (long)index * entrySize) == entrySize;
    }
}
