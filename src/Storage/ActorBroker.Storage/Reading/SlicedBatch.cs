using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Reading;

/// <summary>A batch of a <see cref="FileSlice"/>, as its header tells.</summary>
/// <param name="First">Of an old message set, which does not tell it: the offset behind the batch before.</param>
/// <param name="At">Bytes of the slice in front of it.</param>
/// <param name="Size">Bytes.</param>
/// <param name="Producer">Who wrote it in a transaction; none for all others.</param>
/// <param name="IsControl">It is the end of a transaction.</param>
public readonly record struct SlicedBatch(Offset First, Offset Last, int At, int Size, ProducerId Producer, bool IsControl)
{
    /// <summary>Reads the headers of a slice, those that lie close together at once.</summary>
    /// <param name="upTo">Batches that begin behind it are left out.</param>
    /// <exception cref="IOException">The file cannot be read, or something else stands there.</exception>
    public static List<SlicedBatch> ReadAll(in FileSlice slice, Offset upTo)
    {
        var batches = new List<SlicedBatch>();
        Span<byte> window = stackalloc byte[HeaderScanner.WindowSize];
        int at = 0, start = 0, filled = 0;
        while (at < slice.Length)
        {
            if (at + Math.Min(BatchHeader.MaxSize, slice.Length - at) > start + filled)
            {
                start = at;
                filled = slice.Read(window, at);
            }

            if (!BatchHeader.TryRead(window[(at - start)..Math.Max(at - start, filled)], out var header))
            {
                throw new IOException($"no batch starts {at} bytes after position {slice.Position}");
            }

            if (!TryAdd(batches, header, at, upTo))
            {
                break;
            }

            at += header.Size;
        }

        return batches;
    }

    /// <summary>Reads the headers of verified batches in memory.</summary>
    internal static List<SlicedBatch> ReadAll(ReadOnlySpan<byte> bytes, Offset upTo)
    {
        var batches = new List<SlicedBatch>();
        var at = 0;
        while (BatchHeader.TryRead(bytes[at..], out var header) && TryAdd(batches, header, at, upTo))
        {
            at += header.Size;
        }

        return batches;
    }

    private static bool TryAdd(List<SlicedBatch> batches, in BatchHeader header, int at, Offset upTo)
    {
        var first = header.Magic == RecordBatch.CurrentMagic ? header.BaseOffset : batches.Count == 0 ? Offset.Zero : batches[^1].Last + 1;
        if (first > upTo)
        {
            return false;
        }

        var producer = header.IsTransactional ? header.ProducerId : ProducerId.None;
        batches.Add(new SlicedBatch(first, header.LastOffset, at, header.Size, producer, header.IsControl));
        return true;
    }
}
