using System.Buffers.Text;
using System.Globalization;

namespace ActorBroker.WebConsole.Messages.Reading;

internal enum ReadFrom
{
    Beginning,

    /// <summary>The last records, and from there to older ones.</summary>
    End,
    Offset,
    Time,

    /// <summary>On to newer records from where an earlier request stopped.</summary>
    Onward,

    /// <summary>Back to older records from where an earlier request stopped.</summary>
    Backward,
}

/// <summary>Where a request begins to read.</summary>
/// <param name="Number">The offset, or the time in milliseconds since 1970.</param>
/// <param name="Offsets">Of a cursor, by partition: the first one to read, or going back the one after the last.</param>
internal sealed record ReadPosition(ReadFrom From, long Number, IReadOnlyDictionary<int, long> Offsets)
{
    private const string CursorPrefix = "cursor:";

    public bool IsBackward => From is ReadFrom.End or ReadFrom.Backward;

    /// <param name="text"><c>beginning</c>, <c>end</c>, <c>offset:17</c>, <c>time:1700000000000</c>, or a cursor.</param>
    /// <returns>Null for anything else.</returns>
    public static ReadPosition? TryParse(string text)
    {
        if (text is "beginning" or "end")
        {
            return new ReadPosition(text == "end" ? ReadFrom.End : ReadFrom.Beginning, 0, new Dictionary<int, long>());
        }

        if (text.StartsWith(CursorPrefix, StringComparison.Ordinal))
        {
            return TryReadCursor(text.AsSpan(CursorPrefix.Length));
        }

        var colon = text.IndexOf(':');
        return colon > 0 && text[..colon] is "offset" or "time" && long.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new ReadPosition(text[0] == 'o' ? ReadFrom.Offset : ReadFrom.Time, number, new Dictionary<int, long>())
            : null;
    }

    public static string Cursor(bool backward, IEnumerable<KeyValuePair<int, long>> offsets)
    {
        var bytes = new List<byte> { backward ? (byte)1 : (byte)0 };
        foreach (var (partition, offset) in offsets)
        {
            Append(bytes, partition);
            Append(bytes, offset);
        }

        return CursorPrefix + Base64Url.EncodeToString([.. bytes]);
    }

    private static void Append(List<byte> bytes, long number)
    {
        for (; number > 0x7f; number >>= 7)
        {
            bytes.Add((byte)(number | 0x80));
        }

        bytes.Add((byte)number);
    }

    private static ReadPosition? TryReadCursor(ReadOnlySpan<char> text)
    {
        if (!Base64Url.IsValid(text) || text.IsEmpty)
        {
            return null;
        }

        using var reader = new BinaryReader(new MemoryStream(Base64Url.DecodeFromChars(text)));
        var offsets = new Dictionary<int, long>();
        try
        {
            var backward = reader.ReadByte() != 0;
            while (reader.BaseStream.Position < reader.BaseStream.Length)
            {
                var (partition, offset) = ((ulong)reader.Read7BitEncodedInt64(), (ulong)reader.Read7BitEncodedInt64());
                offsets[partition <= int.MaxValue ? (int)partition : throw new FormatException()] = offset <= long.MaxValue ? (long)offset : throw new FormatException();
            }

            return new ReadPosition(backward ? ReadFrom.Backward : ReadFrom.Onward, 0, offsets);
        }
        catch (Exception problem) when (problem is FormatException or EndOfStreamException)
        {
            return null;
        }
    }
}
