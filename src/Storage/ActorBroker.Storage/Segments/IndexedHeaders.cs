using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>Reads the headers of many batches together, at the positions that the offset index lists.</summary>
/// <remarks>
/// The index only predicts which bytes a <see cref="HeaderScanner"/> will need. The scanner still follows the batches' own lengths, so
/// a wrong entry costs a read, and changes no result.
/// </remarks>
/// <param name="end">The position of the last header that is needed.</param>
internal sealed class IndexedHeaders(LogFile file, IndexView index, int segmentBytes, int end) : IDisposable
{
    /// <summary>A shorter range has too few headers to pay for the search in the index.</summary>
    public const int MinRangeBytes = MinBatches * HeaderScanner.MinSkippedBytes;

    private const int MinBatches = 24;

    private ScatteredReader? reader;
    private long readUntil = -1;

    /// <summary>Returns the bytes of a header, or none if the caller must read them. Positions must not decrease.</summary>
    public ReadOnlySpan<byte> Find(long position)
    {
        if (position > readUntil)
        {
            readUntil = long.MaxValue;
            ReadFrom((int)position);
        }

        return reader is null ? default : reader.Find(position);
    }

    public void Dispose() => reader?.Dispose();

    private void ReadFrom(int start)
    {
        // The scanner's window is cheaper for small batches, of which the index lists only some.
        var entryDistance = segmentBytes / (index.Count + 1);
        if (entryDistance < HeaderScanner.MinSkippedBytes || (end - start) / entryDistance < MinBatches)
        {
            return;
        }

        var handle = file.Acquire().Handle;
        try
        {
            reader ??= handle is null ? null : ScatteredReader.TryRent();
            if (reader is null)
            {
                return;
            }

            Span<int> positions = stackalloc int[ScatteredReader.MaxReads];
            var first = index.FloorByPosition(start - 1, near: Math.Max(0, (start / entryDistance) - MinBatches)) + 1;
            positions = positions[..index.ReadPositions(first, positions)];
            positions = positions.IndexOfAnyExceptInRange(start, end) is >= 0 and var beyond ? positions[..beyond] : positions;
            reader.Read(handle!, positions);
            readUntil = positions.IsEmpty ? readUntil : positions[^1];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The batches can be checked without their index, which may have been deleted with the segment.
        }
        finally
        {
            file.Release();
        }
    }
}
