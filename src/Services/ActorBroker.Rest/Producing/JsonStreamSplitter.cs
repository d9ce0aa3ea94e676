using System.Buffers;
using System.Text.Json;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;

namespace ActorBroker.Rest.Producing;

/// <summary>Splits a stream of concatenated JSON objects, whatever its chunk boundaries are.</summary>
internal sealed class JsonStreamSplitter(int maxDepth) : IDisposable
{
    private static readonly JsonReaderState Initial = new(new JsonReaderOptions { MaxDepth = int.MaxValue });

    private readonly BodyBuffer buffer = new();
    private JsonReaderState state = Initial;
    private int start;
    private int scanned;

    /// <summary>Gets the size of the incomplete object after <see cref="TryRead"/> has returned false.</summary>
    public int PendingBytes => buffer.Length - start;

    /// <summary>Adds a chunk, and invalidates the objects that were returned before.</summary>
    public void Append(in ReadOnlySequence<byte> chunk)
    {
        buffer.Discard(start);
        (scanned, start) = (scanned - start, 0);
        buffer.Append(chunk);
    }

    /// <exception cref="JsonException">The stream is malformed.</exception>
    public bool TryRead(out ReadOnlyMemory<byte> json)
    {
        json = default;
        if (scanned == start && !TrySkipToObject())
        {
            return false;
        }

        var reader = new Utf8JsonReader(buffer.Written.Span[scanned..], isFinalBlock: false, state);
        while (reader.Read())
        {
            JsonBytes.CheckDepth(ref reader, maxDepth);
            if (reader.TokenType == JsonTokenType.EndObject && reader.CurrentDepth == 0)
            {
                scanned += (int)reader.BytesConsumed;
                json = buffer.Written[start..scanned];
                (start, state) = (scanned, Initial);
                return true;
            }
        }

        scanned += (int)reader.BytesConsumed;
        state = reader.CurrentState;
        return false;
    }

    public void Dispose() => buffer.Dispose();

    private bool TrySkipToObject()
    {
        var rest = buffer.Written.Span[start..].TrimStart(" \t\r\n\uFEFF"u8);
        scanned = start = buffer.Length - rest.Length;
        return rest switch
        {
            [] => false,
            [(byte)'{', ..] => true,
            [0xFF or 0xFE, ..] => throw new JsonException("The body is encoded as UTF-16. Save it as UTF-8."),
            _ => throw new JsonException("Expected '{'. Send one object per record, without commas or an enclosing array."),
        };
    }
}
