using System.Numerics;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Connectors.Files;

/// <summary>Reads an open, growing file, and notices when it is rewritten or its name goes to another file.</summary>
internal sealed class TailedFile(SafeFileHandle handle)
{
    private const int SampleBytes = 1024;

    private byte[] head = [];
    private byte[] tail = [];
    private long readPosition;

    public long Length => RandomAccess.GetLength(handle);

    /// <summary>Returns the first bytes of the file.</summary>
    public byte[] ReadHead() => head = ReadAt(handle, 0, SampleBytes);

    /// <summary>Returns a checksum of the first bytes before a position.</summary>
    public long FingerprintAt(long position) => head.Take((int)Math.Min(position, SampleBytes)).Aggregate(~0u, BitOperations.Crc32C);

    public void Seek(long position)
    {
        var count = (int)Math.Min(position, SampleBytes);
        (readPosition, tail) = (position, ReadAt(handle, position - count, count));
    }

    /// <summary>Returns the number of bytes read, or null if the file was truncated, even if it has grown again since.</summary>
    public int? Read(Span<byte> buffer)
    {
        // The check follows the read, so that it also covers a truncation between the two.
        var count = RandomAccess.Read(handle, buffer, readPosition);
        if (!HasSamples(handle))
        {
            return null;
        }

        if (count > 0)
        {
            head = head.Length < SampleBytes ? ReadHead() : head;
            (readPosition, tail) = (readPosition + count, buffer[Math.Max(0, count - SampleBytes)..count].ToArray());
        }

        return count;
    }

    /// <summary>
    /// Returns whether this file is read to its end and its writer has moved on to a different one. .NET has no portable
    /// file id, so this compares sizes, times and samples.
    /// </summary>
    public bool IsSucceededBy(SafeFileHandle other)
    {
        var (before, theirs) = (StampOf(handle), StampOf(other));
        var differs = theirs != before || !HasSamples(other);
        return differs && theirs.Length > 0 && before.Length == readPosition && StampOf(handle) == before;
    }

    public long FindLineStart(long position, FileLineBuffer lines)
    {
        for (position -= position % lines.Width; position > 0;)
        {
            var from = Math.Max(0, position - SampleBytes);
            var block = ReadAt(handle, from, (int)(position - from));
            for (var i = block.Length - lines.Width; i >= 0; i -= lines.Width)
            {
                if (lines.StartsWithLineEnd(block.AsSpan(i)))
                {
                    return from + i + lines.Width;
                }
            }

            position = from;
        }

        return 0;
    }

    public bool IsAsciiBefore(long position)
    {
        const int BlockBytes = 64 << 10;
        for (var from = 0L; from < position; from += BlockBytes)
        {
            if (!Ascii.IsValid(ReadAt(handle, from, (int)Math.Min(BlockBytes, position - from))))
            {
                return false;
            }
        }

        return true;
    }

    private static (long Length, DateTime Modified) StampOf(SafeFileHandle file) =>
        (RandomAccess.GetLength(file), File.GetLastWriteTimeUtc(file));

    private static byte[] ReadAt(SafeFileHandle file, long position, int count)
    {
        var bytes = new byte[count];
        Array.Resize(ref bytes, RandomAccess.Read(file, bytes, position));
        return bytes;
    }

    private bool HasSamples(SafeFileHandle file) =>
        head.SequenceEqual(ReadAt(file, 0, head.Length)) && tail.SequenceEqual(ReadAt(file, readPosition - tail.Length, tail.Length));
}
