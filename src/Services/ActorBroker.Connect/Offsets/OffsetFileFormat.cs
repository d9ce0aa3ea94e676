using System.Buffers.Binary;
using System.Text;

namespace ActorBroker.Connect.Offsets;

/// <summary>
/// The offsets file of Kafka's standalone worker: a serialized <c>HashMap&lt;byte[], byte[]&gt;</c>. It accepts only this
/// shape, and is not a general reader of Java objects. See docs/formats/connect-offsets.md.
/// </summary>
internal static class OffsetFileFormat
{
    private const int LoadFactorBits = 0x3F400000;

    private static readonly byte[] MapClass =
    [
        0xAC, 0xED, 0, 5, 0x73, 0x72, 0, 17, .. "java.util.HashMap"u8, 0x05, 0x07, 0xDA, 0xC1, 0xC3, 0x16, 0x60, 0xD1, 3, 0, 2,
        (byte)'F', 0, 10, .. "loadFactor"u8, (byte)'I', 0, 9, .. "threshold"u8, 0x78, 0x70,
    ];

    private static readonly byte[] FirstArray =
        [0x75, 0x72, 0, 2, .. "[B"u8, 0xAC, 0xF3, 0x17, 0xF8, 0x06, 0x08, 0x54, 0xE0, 2, 0, 0, 0x78, 0x70];

    private static readonly byte[] LaterArray = [0x75, 0x71, 0, 0x7E, 0, 2];
    private static readonly byte[] SizesBlock = [0x77, 8];
    private static readonly byte[] Null = [0x70];
    private static readonly byte[] End = [0x78];

    /// <summary>Returns the entries that have a key and a value.</summary>
    /// <exception cref="InvalidDataException">The bytes have another shape.</exception>
    public static List<OffsetRecord> Read(ReadOnlySpan<byte> bytes)
    {
        var records = new List<OffsetRecord>();
        if (bytes.IsEmpty)
        {
            return records;
        }

        Require(TrySkip(ref bytes, MapClass));
        Take(ref bytes, sizeof(float) + sizeof(int));
        Require(TrySkip(ref bytes, SizesBlock));
        Take(ref bytes, sizeof(int));
        for (var left = ReadInt(ref bytes); left > 0; left--)
        {
            var key = ReadText(ref bytes);
            if (ReadText(ref bytes) is { } value && key is not null)
            {
                records.Add(new(key, value));
            }
        }

        Require(TrySkip(ref bytes, End));
        return records;
    }

    public static void Write(Stream output, IReadOnlyList<OffsetRecord> records)
    {
        output.Write(MapClass);
        WriteInt(output, LoadFactorBits);
        WriteInt(output, 12); // The default threshold and capacity, which Java computes again when it reads.
        output.Write(SizesBlock);
        WriteInt(output, 16);
        WriteInt(output, records.Count);
        foreach (var (index, text) in records.SelectMany(static record => new[] { record.Key, record.Value! }).Index())
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            output.Write(index == 0 ? FirstArray : LaterArray);
            WriteInt(output, bytes.Length);
            output.Write(bytes);
        }

        output.Write(End);
    }

    private static string? ReadText(ref ReadOnlySpan<byte> bytes)
    {
        if (TrySkip(ref bytes, Null))
        {
            return null;
        }

        Require(TrySkip(ref bytes, FirstArray) || TrySkip(ref bytes, LaterArray));
        return Encoding.UTF8.GetString(Take(ref bytes, ReadInt(ref bytes)));
    }

    private static int ReadInt(ref ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt32BigEndian(Take(ref bytes, sizeof(int)));

    private static void WriteInt(Stream output, int value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        output.Write(bytes);
    }

    private static bool TrySkip(ref ReadOnlySpan<byte> bytes, byte[] expected)
    {
        var matches = bytes.StartsWith(expected);
        bytes = matches ? bytes[expected.Length..] : bytes;
        return matches;
    }

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> bytes, int count)
    {
        Require((uint)count <= bytes.Length);
        var taken = bytes[..count];
        bytes = bytes[count..];
        return taken;
    }

    private static void Require(bool isValid)
    {
        if (!isValid)
        {
            throw new InvalidDataException("the file is damaged, or is not a Connect offsets file.");
        }
    }
}
