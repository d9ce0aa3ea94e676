using System.Buffers;

namespace ActorBroker.Connect.Data;

/// <summary>Holds back a document's large strings and byte arrays, so that they are encoded straight into the final buffer.</summary>
internal sealed class LargeJsonValues
{
    /// <summary>The length from which a value is held back, and of its chunks. Base64 needs a multiple of 3.</summary>
    public const int MinLength = 3 << 16;

    private readonly List<(int Position, object Value)> values = [];
    private readonly JacksonOutput chunk = new();

    public void Clear() => values.Clear();

    /// <summary>Writes a pair of quotes as the place of a string or a byte array.</summary>
    public JacksonOutput Add(JacksonOutput document, object value)
    {
        values.Add((document.Raw('"').Written.Length, value));
        return document.Raw('"');
    }

    /// <summary>Writes the document with the values in their places. The output grows once, with room for some more bytes.</summary>
    public void Complete(ReadOnlySpan<byte> document, IBufferWriter<byte> output, int spareBytes)
    {
        var size = document.Length + spareBytes;
        foreach (var (_, value) in values)
        {
            size = checked(size + Encode(value, null));
        }

        output.GetSpan(size);
        var start = 0;
        foreach (var (position, value) in values)
        {
            output.Write(document[start..position]);
            Encode(value, output);
            start = position;
        }

        output.Write(document[start..]);
        values.Clear();
    }

    /// <returns>The encoded size without the quotes.</returns>
    private int Encode(object value, IBufferWriter<byte>? output)
    {
        var (size, length) = (0, value is string whole ? whole.Length : ((byte[])value).Length);
        for (var start = 0; start < length; start += MinLength)
        {
            // Each half of a surrogate pair is escaped on its own, so a chunk may end between them.
            var count = Math.Min(MinLength, length - start);
            chunk.Clear();
            var quoted = value is string text ? chunk.String(text.AsSpan(start, count)) : chunk.Bytes(((byte[])value).AsSpan(start, count));
            output?.Write(quoted.Written[1..^1]);
            size = checked(size + quoted.Written.Length - 2);
        }

        return size;
    }
}
