using System.Buffers;
using System.Text;
using ActorBroker.Model.Text;

namespace ActorBroker.Platform;

/// <summary>
/// Reads the lines of a stream as they arrive. A byte order mark is dropped, UTF-16 and UTF-32 become UTF-8, and all
/// other bytes are unchanged. A line ends with LF, CRLF or CR.
/// </summary>
/// <param name="limitAdvice">What the user can do about a line above <paramref name="maxLineBytes"/>.</param>
internal sealed class InputLineReader(Stream stream, int maxLineBytes, string limitAdvice)
{
    private const int DetectionBytes = 6;

    private readonly byte[] buffer = new byte[32 * 1024];
    private readonly ArrayBufferWriter<byte> line = new();
    private ReadOnlyMemory<byte> unread;
    private Decoder? decoder;
    private bool hasStarted;
    private bool hasEnded;
    private bool followsCarriageReturn;
    private long number;

    /// <summary>Returns the next line without its ending, or null at the end of the stream.</summary>
    /// <exception cref="IOException">The line is too long.</exception>
    public async ValueTask<byte[]?> ReadLineAsync(CancellationToken cancellation)
    {
        line.ResetWrittenCount();
        number++;
        while (!TryCompleteLine())
        {
            if (hasEnded)
            {
                return line.WrittenCount > 0 ? line.WrittenSpan.ToArray() : null;
            }

            await FillAsync(cancellation).ConfigureAwait(false);
        }

        return line.WrittenSpan.ToArray();
    }

    private bool TryCompleteLine()
    {
        if (unread.IsEmpty)
        {
            return false;
        }

        unread = followsCarriageReturn && unread.Span[0] == '\n' ? unread[1..] : unread;
        var end = unread.Span.IndexOfAny((byte)'\r', (byte)'\n');
        var part = end < 0 ? unread.Span : unread.Span[..end];
        if (part.Length > maxLineBytes - line.WrittenCount)
        {
            throw new IOException($"line {number} of the input is longer than the limit of {maxLineBytes} bytes. {limitAdvice}");
        }

        line.Write(part);
        followsCarriageReturn = end >= 0 && unread.Span[end] == '\r';
        unread = end < 0 ? default : unread[(end + 1)..];
        return end >= 0;
    }

    private async ValueTask FillAsync(CancellationToken cancellation)
    {
        // The encoding shows in the first bytes, but a short line that was typed must not wait for more.
        var count = 0;
        do
        {
            var read = await stream.ReadAsync(buffer.AsMemory(count), cancellation).ConfigureAwait(false);
            hasEnded = read == 0;
            count += read;
        }
        while (!hasStarted && !hasEnded && count < DetectionBytes && !buffer.AsSpan(0, count).Contains((byte)'\n'));

        unread = buffer.AsMemory(0, count);
        if (!hasStarted)
        {
            hasStarted = true;
            decoder = TextInput.DetectWideEncoding(unread.Span, out var markLength)?.GetDecoder();
            unread = unread[markLength..];
        }

        if (decoder is not null)
        {
            var text = new char[decoder.GetCharCount(unread.Span, hasEnded)];
            decoder.GetChars(unread.Span, text, hasEnded);
            unread = Encoding.UTF8.GetBytes(text);
        }
    }
}
