using System.IO.Compression;

namespace ActorBroker.DataFiles;

/// <summary>Decompresses a file, and fails if it is cut off, which <see cref="GZipStream"/> would take for its end.</summary>
/// <remarks>It appends a gzip member with a marker. The decoder reaches that only after a complete file.</remarks>
internal sealed class GzipContent : ReadingStream
{
    private const string Damaged = "The gzip file is damaged or incomplete. Download or compress it again.";

    private readonly GZipStream gzip;
    private readonly byte[] held = new byte[64 * 1024];
    private int start;
    private int end;
    private bool hasEnded;

    public GzipContent(Stream file)
        : base(null)
    {
        var member = new MemoryStream();
        using (var writer = new GZipStream(member, CompressionLevel.Fastest, leaveOpen: true))
        {
            writer.Write(Marker);
        }

        member.Position = 0;
        gzip = new(new ReadingStream(ReadBoth), CompressionMode.Decompress);

        int ReadBoth(byte[] buffer, int offset, int count) =>
            file.Read(buffer, offset, count) is > 0 and var read ? read : member.Read(buffer, offset, count);
    }

    private static ReadOnlySpan<byte> Marker => [0xF5, 0xC1, 0xFB, 0xC0, 0xF7, 0xFD, 0xF9, 0xFA];

    /// <exception cref="DataFileException">The file is damaged.</exception>
    public override int Read(byte[] buffer, int offset, int count)
    {
        while (end - start <= Marker.Length && !hasEnded)
        {
            Fill();
        }

        count = Math.Min(count, end - start - Marker.Length);
        held.AsSpan(start, count).CopyTo(buffer.AsSpan(offset));
        start += count;
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        gzip.Dispose();
        base.Dispose(disposing);
    }

    private void Fill()
    {
        held.AsSpan(start..end).CopyTo(held);
        (start, end) = (0, end - start);
        try
        {
            var read = gzip.Read(held, end, held.Length - end);
            (end, hasEnded) = (end + read, read == 0);
        }
        catch (InvalidDataException error)
        {
            throw new DataFileException(Damaged, inner: error);
        }

        if (hasEnded && !held.AsSpan(0, end).SequenceEqual(Marker))
        {
            throw new DataFileException(Damaged);
        }
    }
}
