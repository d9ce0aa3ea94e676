using System.Buffers.Binary;
using System.Text;

namespace ActorBroker.Streams;

/// <summary>Kafka Streams' format for the metadata of a committed offset: the partition time and named numbers.</summary>
internal static class CommitMetadataCodec
{
    private const byte Version = 2;
    private const int HeaderSize = 1 + sizeof(long);
    private const int EntryOverhead = sizeof(int) + sizeof(long);

    public static string Encode(long timeMs, Dictionary<string, long> entries)
    {
        var size = entries.Count == 0 ? 0 : sizeof(int) + entries.Keys.Sum(static name => EntryOverhead + Encoding.UTF8.GetByteCount(name));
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
    public static long Decode(string? metadata, Dictionary<string, long> entries)
    {
        var bytes = new byte[metadata?.Length ?? 0];
        if (!Convert.TryFromBase64String(metadata ?? "", bytes, out var size) || size < HeaderSize || bytes[0] is not (1 or Version))
        {
            return -1;
        }

        var rest = bytes.AsSpan(Math.Min(size, HeaderSize + sizeof(int))..size);
        while (BinaryPrimitives.TryReadInt32BigEndian(rest, out var length) && length >= 0 && length <= rest.Length - EntryOverhead)
        {
            var name = Encoding.UTF8.GetString(rest.Slice(sizeof(int), length));
            var value = BinaryPrimitives.ReadInt64BigEndian(rest[(sizeof(int) + length)..]);
            entries[name] = Math.Max(value, entries.GetValueOrDefault(name, long.MinValue));
            rest = rest[(EntryOverhead + length)..];
        }

        return BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(1));
    }
}
