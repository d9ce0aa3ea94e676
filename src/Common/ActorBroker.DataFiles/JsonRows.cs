using System.Text.Json;
using System.Text.Unicode;

namespace ActorBroker.DataFiles;

/// <summary>Reads the elements of a JSON array, or a sequence of values. Only one of them is in memory at a time.</summary>
/// <param name="isByLine">Whether each line is a value. A line that is not JSON is then only a bad row.</param>
internal sealed class JsonRows(DataBytes bytes, DataFileOptions options, bool isByLine) : IRowSource
{
    public IEnumerable<string> Notes => [];

    /// <summary>Returns whether a file starts with a complete value on one line, and continues on another.</summary>
    public static bool IsByLine(DataBytes bytes, int maxRowBytes)
    {
        using var window = new Window(bytes.OpenUtf8(), maxRowBytes);
        try
        {
            using var first = window.ReadLine() is { } line ? JsonDocument.Parse(line.ToArray()) : null;
            return window.ReadLine() is not null;
        }
        catch (Exception error) when (error is JsonException or DataFileException)
        {
            return false;
        }
    }

    public IAsyncEnumerable<DataRow> ReadAsync(CancellationToken cancellation) => Read().ToAsyncEnumerable();

    private static string Describe(JsonException error) => $"The JSON is invalid. {error.Message.Split(" LineNumber:")[0]}";

    private static DataRow Convert(long line, ReadOnlyMemory<byte> value, RowWriter writer)
    {
        if (!Utf8.IsValid(value.Span) || value.Span.IndexOf("\uFFFF"u8) >= 0)
        {
            return DataRow.Bad(line, DataBytes.UndecodableProblem);
        }

        try
        {
            using var document = JsonDocument.Parse(value);
            document.WriteTo(writer.Json);
            return new(line, writer.Take());
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException) // The latter: an unpaired surrogate.
        {
            writer.Take();
            return DataRow.Bad(line, error is JsonException invalid ? Describe(invalid) : error.Message);
        }
    }

    private IEnumerable<DataRow> Read()
    {
        using var writer = new RowWriter();
        using var window = new Window(bytes.OpenUtf8(), options.MaxRowBytes);
        while ((isByLine ? window.ReadLine() : window.ReadValue()) is { } value)
        {
            yield return Convert(window.Line, value, writer);
        }
    }

    /// <summary>The part of a stream that is being read. What it returns is valid until the next call.</summary>
    private sealed class Window(Stream stream, int maxBytes) : IDisposable
    {
        private byte[] buffer = new byte[64 * 1024];
        private int start;
        private int end;
        private bool isFinal;
        private long lineAtStart = 1;
        private JsonReaderState state = new(new() { AllowMultipleValues = true });

        /// <summary>Gets the line on which the last value starts.</summary>
        public long Line { get; private set; }

        private Span<byte> Unread => buffer.AsSpan(start..end);

        /// <summary>Returns the next line that is not blank.</summary>
        public ReadOnlyMemory<byte>? ReadLine()
        {
            while (start < end || !isFinal)
            {
                var length = Unread.IndexOf((byte)'\n') + 1;
                if (length == 0 && !isFinal)
                {
                    Fill();
                }
                else if (Take(0, length == 0 ? end - start : length) is var line && line.Span.ContainsAnyExcept(" \t\r\n\x1a"u8))
                {
                    return line;
                }
            }

            return null;
        }

        /// <summary>Returns the next value outside any array, or directly inside one.</summary>
        public ReadOnlyMemory<byte>? ReadValue()
        {
            while (true)
            {
                var reader = new Utf8JsonReader(Unread, isFinal, state);
                try
                {
                    var hasToken = reader.Read();
                    var from = (int)reader.TokenStartIndex;
                    var isBracket = reader is { CurrentDepth: 0, TokenType: JsonTokenType.StartArray or JsonTokenType.EndArray };
                    if (hasToken && (isBracket || reader.TrySkip()))
                    {
                        state = reader.CurrentState;
                        if (Take(from, (int)reader.BytesConsumed) is var value && !isBracket)
                        {
                            return value;
                        }
                    }
                    else if (isFinal)
                    {
                        return null;
                    }
                    else
                    {
                        Fill();
                    }
                }
                catch (JsonException error)
                {
                    throw new DataFileException($"Line {error.LineNumber + 1}: {Describe(error)}", inner: error);
                }
            }
        }

        public void Dispose() => stream.Dispose();

        private ReadOnlyMemory<byte> Take(int from, int to)
        {
            var value = buffer.AsMemory(start + from, to - from);
            Line = lineAtStart + Unread[..from].Count((byte)'\n');
            (lineAtStart, start) = (Line + value.Span.Count((byte)'\n'), start + to);
            return value;
        }

        private void Fill()
        {
            if (end - start > maxBytes)
            {
                throw new DataFileException(
                    $"Line {lineAtStart}: The value is longer than {maxBytes} bytes. The rows must be the file's outermost array or values.");
            }

            var target = end - start > buffer.Length / 2 ? new byte[buffer.Length * 2] : buffer;
            Unread.CopyTo(target);
            (buffer, start, end) = (target, 0, end - start);
            var (wanted, read) = (buffer.Length - end, stream.ReadAtLeast(buffer.AsSpan(end), buffer.Length - end, throwOnEndOfStream: false));
            (end, isFinal) = (end + read, read < wanted);
        }
    }
}
