using System.Buffers.Binary;
using System.Text;

namespace ActorBroker.Streams;

/// <summary>
/// Kafka Streams' format for the metadata of a committed offset: the partition time and named numbers. Numbers that do not
/// fit are in a compact trailer, which older readers ignore. See docs/formats/streams-state.md.
/// </summary>
internal static class CommitMetadataCodec
{
    private const byte Version = 2;
    private const int HeaderSize = 1 + sizeof(long);
    private const int EntryOverhead = sizeof(int) + sizeof(long);

    /// <summary>The bytes whose Base64 form has the default length of <c>offset.metadata.max.bytes</c>.</summary>
    private const int MaxBytes = 4096 / 4 * 3;

    /// <summary>Replaces the length of the first name.</summary>
    private const int CompactMarker = -1;
    private const int CompactHeaderSize = HeaderSize + (2 * sizeof(int)) + sizeof(long);
    private const int MaxCompactEntrySize = sizeof(uint) + 10;

    /// <param name="isExact">False if some clocks had to be committed with an earlier time.</param>
    public static string Encode(long timeMs, CommittedClocks clocks, out bool isExact)
    {
        var entries = clocks.Named;
        var size = entries.Count == 0 ? 0 : sizeof(int) + entries.Keys.Sum(static name => EntryOverhead + Encoding.UTF8.GetByteCount(name));
        isExact = true;
        if (HeaderSize + size > MaxBytes)
        {
            return Convert.ToBase64String(EncodeCompact(timeMs, clocks, out isExact));
        }

        var bytes = new byte[HeaderSize + size];
        bytes[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1), timeMs);
        if (entries.Count > 0)
        {
            BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(HeaderSize), entries.Count);
            var rest = bytes.AsSpan(HeaderSize + sizeof(int));
            foreach (var (name, value) in entries)
            {
                var length = Encoding.UTF8.GetBytes(name, rest[sizeof(int)..]);
                BinaryPrimitives.WriteInt32BigEndian(rest, length);
                BinaryPrimitives.WriteInt64BigEndian(rest[(sizeof(int) + length)..], value);
                rest = rest[(EntryOverhead + length)..];
            }
        }

        return Convert.ToBase64String(bytes);
    }

    /// <summary>Merges the entries by their maximum, and returns the partition time; -1 for another tool's metadata.</summary>
    public static long Decode(string? metadata, CommittedClocks clocks)
    {
        var bytes = new byte[metadata?.Length ?? 0];
        if (!Convert.TryFromBase64String(metadata ?? "", bytes, out var size) || size < HeaderSize || bytes[0] is not (1 or Version))
        {
            return -1;
        }

        var rest = bytes.AsSpan(Math.Min(size, HeaderSize + sizeof(int))..size);
        if (size >= CompactHeaderSize && BinaryPrimitives.ReadInt32BigEndian(rest) == CompactMarker)
        {
            DecodeCompact(bytes, size, clocks);
        }

        while (BinaryPrimitives.TryReadInt32BigEndian(rest, out var length) && length >= 0 && length <= rest.Length - EntryOverhead)
        {
            var name = Encoding.UTF8.GetString(rest.Slice(sizeof(int), length));
            var value = BinaryPrimitives.ReadInt64BigEndian(rest[(sizeof(int) + length)..]);
            clocks.Save(name, Math.Max(value, clocks.Named.GetValueOrDefault(name, long.MinValue)));
            rest = rest[(EntryOverhead + length)..];
        }

        return BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(1));
    }

    private static byte[] EncodeCompact(long timeMs, CommittedClocks clocks, out bool isExact)
    {
        // An earlier time only reopens windows, whereas a later time would drop records. So every doubt selects the earlier.
        var times = clocks.Times.OrderBy(static clock => clock.TimeMs).DistinctBy(static clock => clock.Hash).ToList();
        var commonMs = times.CountBy(static clock => clock.TimeMs).MaxBy(static group => group.Value).Key;
        var bytes = WriteCompact(timeMs, commonMs, times.Where(clock => clock.TimeMs != commonMs));
        isExact = bytes.Length <= MaxBytes;
        const int Listed = (MaxBytes - CompactHeaderSize) / MaxCompactEntrySize;
        return isExact ? bytes : WriteCompact(timeMs, times[Listed].TimeMs, times.Take(Listed));
    }

    private static byte[] WriteCompact(long timeMs, long commonMs, IEnumerable<(uint Hash, long TimeMs)> others)
    {
        Span<byte> header = stackalloc byte[CompactHeaderSize];
        header[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(header[1..], timeMs);
        BinaryPrimitives.WriteInt32BigEndian(header[HeaderSize..], 0);
        BinaryPrimitives.WriteInt32BigEndian(header[(HeaderSize + sizeof(int))..], CompactMarker);
        BinaryPrimitives.WriteInt64BigEndian(header[^sizeof(long)..], commonMs);
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(header);
        foreach (var (hash, otherMs) in others)
        {
            var delta = unchecked(otherMs - commonMs);
            writer.Write(hash);
            writer.Write7BitEncodedInt64((delta << 1) ^ (delta >> 63));
        }

        return stream.ToArray();
    }

    private static void DecodeCompact(byte[] bytes, int size, CommittedClocks clocks)
    {
        // All inputs of a task are committed together, so their trailers are equal.
        var commonMs = BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(CompactHeaderSize - sizeof(long)));
        clocks.CommonTimeMs = commonMs;
        clocks.Hashed.Clear();
        using var reader = new BinaryReader(new MemoryStream(bytes, CompactHeaderSize, size - CompactHeaderSize));
        try
        {
            while (reader.BaseStream.Position < reader.BaseStream.Length)
            {
                var (hash, zigzag) = (reader.ReadUInt32(), reader.Read7BitEncodedInt64());
                clocks.Hashed[hash] = unchecked(commonMs + ((zigzag >>> 1) ^ -(zigzag & 1)));
            }
        }
        catch (Exception error) when (error is EndOfStreamException or FormatException)
        {
            // The common time could be too late for a clock that the damaged part lists.
            clocks.CommonTimeMs = null;
        }
    }
}
