using System.Buffers.Binary;
using ActorBroker.Model;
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

    private int count = count;
    private bool hasStaleTail;

    public LogFile File => file;

    public int Count => Volatile.Read(ref count);

    public void Append(AbortedTransaction transaction)
    {
        Span<byte> entry = stackalloc byte[EntrySize];
        BinaryPrimitives.WriteInt16BigEndian(entry, Version);
        BinaryPrimitives.WriteInt64BigEndian(entry[2..], transaction.ProducerId.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry[10..], transaction.FirstOffset.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry[18..], transaction.LastOffset.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry[26..], transaction.LastStableOffset.Value);
        file.Write(entry, (long)count * EntrySize);
        Volatile.Write(ref count, count + 1);
    }

    /// <summary>All entries, oldest marker first; the walk ends at the first one that is not in the format.</summary>
    public List<AbortedTransaction> ReadAll()
    {
        var transactions = new List<AbortedTransaction>();
        var bytes = new byte[Count * EntrySize];
        if (bytes.Length == 0)
        {
            return transactions;
        }

        var length = file.Read(bytes, 0);
        for (var at = 0; at + EntrySize <= length; at += EntrySize)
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
        if (count == 0)
        {
            return;
        }

        var keep = ReadAll().TakeWhile(transaction => transaction.LastOffset < offset).Count();
        if (keep == count)
        {
            return;
        }

        Volatile.Write(ref count, keep);
        hasStaleTail = true;
    }

    /// <summary>Removes the forgotten entries that were not written again.</summary>
    public void TrimFile()
    {
        if (hasStaleTail)
        {
            file.SetLength((long)count * EntrySize);
            hasStaleTail = false;
        }
    }
}
