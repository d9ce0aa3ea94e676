using System.Text;

namespace ActorBroker.Connectors.Files;

/// <summary>Splits bytes into lines that end with LF, CR or CRLF, and tracks their byte position. It does no I/O.</summary>
internal sealed class FileLineBuffer(Encoding encoding)
{
    // UTF-32's little-endian mark starts with UTF-16's, so it comes first.
    private static readonly Encoding[] Marked =
        [Encoding.UTF8, Encoding.UTF32, new UTF32Encoding(bigEndian: true, true), Encoding.Unicode, Encoding.BigEndianUnicode];

    private readonly byte[] lineFeed = encoding.GetBytes("\n");
    private readonly byte[] carriageReturn = encoding.GetBytes("\r");
    private byte[] buffer = new byte[64 << 10];
    private int start;
    private int end;

    public Encoding Encoding { get; } = encoding;

    /// <summary>Gets or sets the position after the last line returned.</summary>
    public long Position { get; set; }

    /// <summary>Gets whether an unfinished line fills the buffer, so that the next read may exceed the limit.</summary>
    public bool IsFull => end - start == buffer.Length;

    public bool IsEmpty => start == end;

    /// <summary>Gets the size of a code unit in bytes.</summary>
    public int Width => lineFeed.Length;

    /// <summary>Returns the encoding of a byte order mark, the fallback if there is none, or null if more bytes are needed.</summary>
    public static Encoding? Detect(ReadOnlySpan<byte> head, Encoding fallback)
    {
        foreach (var encoding in Marked)
        {
            if (head.StartsWith(encoding.Preamble))
            {
                return encoding;
            }

            if (encoding.Preamble.StartsWith(head))
            {
                return null;
            }
        }

        return fallback;
    }

    public bool StartsWithLineEnd(ReadOnlySpan<byte> bytes) => bytes.StartsWith(lineFeed) || bytes.StartsWith(carriageReturn);

    /// <summary>Returns the space for the next read.</summary>
    /// <exception cref="InvalidDataException">The unfinished line exceeds the limit.</exception>
    public Memory<byte> GetMemory(long maxLineBytes)
    {
        buffer.AsSpan(start..end).CopyTo(buffer);
        (start, end) = (0, end - start);
        if (end == buffer.Length)
        {
            Array.Resize(ref buffer, 2L * end <= Math.Min(maxLineBytes, Array.MaxLength) ? 2 * end : throw new InvalidDataException(
                $"The line at byte {Position} is longer than {end} bytes. Check that the file is text, or raise the memory budget."));
        }

        return buffer.AsMemory(end);
    }

    public void Advance(int count) => end += count;

    /// <summary>Returns the next complete line, or null. A CR at the end waits, because an LF may follow.</summary>
    /// <param name="isFinal">Whether no more bytes will come, which completes the last line.</param>
    public string? ReadLine(bool isFinal)
    {
        if (Position == 0 && buffer.AsSpan(start..end).StartsWith(Encoding.Preamble))
        {
            Consume(Encoding.Preamble.Length);
        }

        var bytes = buffer.AsSpan(start..end);
        var length = FindLineEnd(bytes);
        var next = length + Width;
        var isReturn = length >= 0 && bytes[length..].StartsWith(carriageReturn);
        if (bytes.IsEmpty || (!isFinal && (length < 0 || (isReturn && next + Width > bytes.Length))))
        {
            return null;
        }

        Consume(length < 0 ? bytes.Length : isReturn && bytes[next..].StartsWith(lineFeed) ? next + Width : next);
        return Encoding.GetString(length < 0 ? bytes : bytes[..length]);
    }

    private void Consume(int count) => (start, Position) = (start + count, Position + count);

    private int FindLineEnd(ReadOnlySpan<byte> bytes)
    {
        if (Width == 1)
        {
            return bytes.IndexOfAny(lineFeed[0], carriageReturn[0]);
        }

        for (var i = 0; i < bytes.Length; i += Width)
        {
            if (StartsWithLineEnd(bytes[i..]))
            {
                return i;
            }
        }

        return -1;
    }
}
