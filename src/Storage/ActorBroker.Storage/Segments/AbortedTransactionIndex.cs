using System.Buffers.Binary;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>An aborted transaction as consumers that read only committed records need it.</summary>
/// <param name="LastOffset">The offset of its abort marker.</param>
/// <param name="LastStableOffset">The last stable offset at the time when the marker was written.</param>
public readonly record struct AbortedTransaction(ProducerId ProducerId, Offset FirstOffset, Offset LastOffset, Offset LastStableOffset);

/// <summary>.txnindex of a segment: the aborted transactions whose marker lies in it, in the order of the markers. Most segments have none and
/// no such file. See docs/formats/indexes.md.</summary>
internal sealed class AbortedTransactionIndex(LogFile file, int count)
{
    public const int EntrySize = 34;
    private const short Version = 0;

    /// <summary>The entries that a fetch reads and verifies at a time.</summary>
    private const int BlockEntries = 128;

    /// <summary>The number of entries above their checksum, so that readers get both of one moment.</summary>
    private long summary = (long)count << 32;

    /// <summary>For each full block, its last marker and the checksum of all entries up to it. Only the first ones may be in use.</summary>
    private (Offset LastMarker, uint Checksum)[] blocks = [];
    private bool hasChecksum = count == 0;
    private bool hasStaleTail;
    private volatile bool isDamaged;

    public LogFile File => file;

    public int Count => (int)(Volatile.Read(ref summary) >> 32);

    /// <summary>Gets the CRC-32C of all entries. It is valid for a new index, and after <see cref="AdoptChecksum"/>.</summary>
    public uint Checksum => (uint)Volatile.Read(ref summary);

    /// <summary>Gets or sets whether the file must be rebuilt before readers can use it.</summary>
    public bool IsDamaged
    {
        get => isDamaged;
        set => isDamaged = value;
    }

    /// <summary>Takes the file's present content as the reference for later reads.</summary>
    public void AdoptChecksum()
    {
        var (bytes, checksum) = (Read(Count), 0u);
        for (var at = 0; at < bytes.Length; at += BlockEntries * EntrySize)
        {
            var block = bytes.AsSpan(at, Math.Min(BlockEntries * EntrySize, bytes.Length - at));
            checksum = Crc32C.Append(checksum, block);
            NoteEntry((at + block.Length) / EntrySize, block, checksum);
        }

        Publish(Count, checksum);
        hasChecksum = true;
    }

    /// <summary>Replaces all entries durably.</summary>
    public void Rewrite(List<AbortedTransaction> transactions)
    {
        IsDamaged = true;
        Publish(0, 0);
        transactions.ForEach(Append);
        (hasChecksum, hasStaleTail) = (true, true);
        TrimFile();
        file.Sync();
        IsDamaged = false;
    }

    /// <summary>Returns all entries, oldest marker first. Thread-safe.</summary>
    /// <exception cref="CorruptSegmentException">The file is not what was written.</exception>
    public List<AbortedTransaction> ReadVerified()
    {
        while (true)
        {
            var before = Volatile.Read(ref summary);
            var wasDamaged = IsDamaged;
            var bytes = Read((int)(before >> 32));
            if (before != Volatile.Read(ref summary))
            {
                continue;
            }

            if (wasDamaged || (hasChecksum && Crc32C.Compute(bytes) != (uint)before))
            {
                IsDamaged = true;
                throw new CorruptSegmentException(file.Path);
            }

            return Parse(bytes);
        }
    }

    /// <summary>Returns the entries from shortly before the first marker at or after an offset, lazily. Thread-safe.</summary>
    /// <exception cref="CorruptSegmentException">The entries that were read are not what was written.</exception>
    public IEnumerable<AbortedTransaction> ReadVerifiedFrom(Offset from)
    {
        var seen = Volatile.Read(ref summary);
        var (count, known) = ((int)(seen >> 32), Volatile.Read(ref blocks));
        var (full, previous) = (count / BlockEntries, Offset.Unknown);
        if (hasChecksum && !IsDamaged && full <= known.Length)
        {
            for (var block = FindBlock(known.AsSpan(0, full), from); ; block++)
            {
                var bytes = Read(Math.Min(BlockEntries, count - (block * BlockEntries)), block * BlockEntries);
                if (Crc32C.Append(block == 0 ? 0 : known[block - 1].Checksum, bytes) != (block < full ? known[block].Checksum : (uint)seen))
                {
                    break;
                }

                foreach (var transaction in Parse(bytes))
                {
                    previous = transaction.LastOffset;
                    yield return transaction;
                }

                if (block == full)
                {
                    yield break;
                }
            }
        }

        // Only the whole file tells damage from a concurrent truncation.
        foreach (var transaction in ReadVerified().Where(transaction => transaction.LastOffset > previous))
        {
            yield return transaction;
        }
    }

    /// <summary>Returns whether a marker comes after all entries.</summary>
    public bool EndsBefore(Offset marker) => Count == 0 || (Parse(Read(1, Count - 1)) is [var last]
        ? last.LastOffset < marker
        : ReadAll() is not [.., var lastValid] || lastValid.LastOffset < marker);

    public void Append(AbortedTransaction transaction)
    {
        Span<byte> entry = stackalloc byte[EntrySize];
        BinaryPrimitives.WriteInt16BigEndian(entry, Version);
        BinaryPrimitives.WriteInt64BigEndian(entry[2..], transaction.ProducerId.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry[10..], transaction.FirstOffset.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry[18..], transaction.LastOffset.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry[26..], transaction.LastStableOffset.Value);
        file.Write(entry, (long)Count * EntrySize);
        var checksum = Crc32C.Append(Checksum, entry);
        NoteEntry(Count + 1, entry, checksum);
        Publish(Count + 1, checksum);
    }

    /// <summary>All entries, oldest marker first; the walk ends at the first one that is not in the format.</summary>
    public List<AbortedTransaction> ReadAll() => Parse(Read(Count));

    /// <summary>Returns the first block that may have a marker at or after an offset.</summary>
    private static int FindBlock(ReadOnlySpan<(Offset LastMarker, uint Checksum)> known, Offset from)
    {
        var (low, high) = (0, known.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = known[middle].LastMarker < from ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Records a block if the first <paramref name="entries"/> end with one.</summary>
    /// <param name="tail">Bytes that end with the last of those entries.</param>
    private void NoteEntry(int entries, ReadOnlySpan<byte> tail, uint checksum)
    {
        if (entries == 0 || entries % BlockEntries != 0 || tail.Length < EntrySize)
        {
            return;
        }

        var (grown, index) = (blocks, (entries / BlockEntries) - 1);
        if (index >= grown.Length)
        {
            Array.Resize(ref grown, 2 * (index + 1));
        }

        grown[index] = (new(BinaryPrimitives.ReadInt64BigEndian(tail[^EntrySize..][18..])), checksum);
        Volatile.Write(ref blocks, grown);
    }

    private byte[] Read(int entries, int first = 0)
    {
        var bytes = new byte[entries * EntrySize];
        var length = entries == 0 ? 0 : file.Read(bytes, (long)first * EntrySize);
        return length == bytes.Length ? bytes : bytes[..length];
    }

    private void Publish(int entries, uint checksum) => Volatile.Write(ref summary, ((long)entries << 32) | checksum);

    private static List<AbortedTransaction> Parse(byte[] bytes)
    {
        var transactions = new List<AbortedTransaction>();
        for (var at = 0; at + EntrySize <= bytes.Length; at += EntrySize)
        {
            var entry = bytes.AsSpan(at, EntrySize);
            if (BinaryPrimitives.ReadInt16BigEndian(entry) != Version)
            {
                break;
            }

            transactions.Add(new AbortedTransaction(
                new ProducerId(BinaryPrimitives.ReadInt64BigEndian(entry[2..])),
                new Offset(BinaryPrimitives.ReadInt64BigEndian(entry[10..])),
                new Offset(BinaryPrimitives.ReadInt64BigEndian(entry[18..])),
                new Offset(BinaryPrimitives.ReadInt64BigEndian(entry[26..]))));
        }
        return transactions;
    }

    /// <summary>Keeps the transactions whose marker is below <paramref name="offset"/>.</summary>
    public void TruncateTo(Offset offset)
    {
        RewindTo(offset);
        TrimFile();
    }

    /// <summary>
    /// Forgets the transactions from the offset on, but keeps their space until <see cref="TrimFile"/>, so that recovery
    /// can write them again on a full disk.
    /// </summary>
    public void RewindTo(Offset offset)
    {
        var bytes = Read(Count);
        IsDamaged |= hasChecksum && Crc32C.Compute(bytes) != Checksum;
        var keep = Parse(bytes).TakeWhile(transaction => transaction.LastOffset < offset).Count();
        if (keep == Count)
        {
            return;
        }

        Publish(keep, Crc32C.Compute(bytes.AsSpan(0, keep * EntrySize)));
        hasStaleTail = true;
    }

    /// <summary>Removes the forgotten entries that were not written again.</summary>
    public void TrimFile()
    {
        if (hasStaleTail)
        {
            file.SetLength((long)Count * EntrySize);
            hasStaleTail = false;
        }
    }
}
