using System.Buffers.Binary;
using Google.Protobuf;

namespace ActorBroker.Schemas;

/// <summary>How Confluent's serializers identify a record's schema: by an id before the payload, or a GUID in a header.</summary>
internal static class ConfluentFraming
{
    public const int IdPrefixBytes = 1 + sizeof(int);
    public const int GuidPrefixBytes = 1 + 16;

    public static int? ReadId(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= IdPrefixBytes && bytes[0] == 0 ? BinaryPrimitives.ReadInt32BigEndian(bytes[1..]) : null;

    /// <param name="header">The value of <c>__key_schema_id</c> or <c>__value_schema_id</c>.</param>
    public static Guid? ReadGuid(ReadOnlySpan<byte> header) =>
        header.Length >= GuidPrefixBytes && header[0] == 1 ? new Guid(header[1..GuidPrefixBytes], bigEndian: true) : null;

    /// <summary>Reads the path to a Protobuf message, which follows the id or GUID.</summary>
    /// <exception cref="FormatException">The indexes are truncated, or there are too many.</exception>
    public static (int[] Indexes, ReadOnlyMemory<byte> Payload) ReadMessageIndexes(ReadOnlyMemory<byte> bytes) =>
        WorkBudget.Run("message indexes", budget =>
        {
            var segment = bytes.AsSegment();
            using var input = new CodedInputStream(segment.Array, segment.Offset, segment.Count);
            var count = input.ReadSInt32();
            budget.Check(count >= 0 ? count : throw new FormatException("the count is negative"));
            var indexes = new int[Math.Max(count, 1)];
            for (var i = 0; i < count; i++)
            {
                indexes[i] = input.ReadSInt32();
            }

            return (indexes, bytes[((int)input.Position - segment.Offset)..]);
        });

    /// <param name="messageIndexes">Required for Protobuf; null for the other formats.</param>
    public static byte[] Frame(int id, ReadOnlySpan<byte> payload, int[]? messageIndexes = null)
    {
        byte[] framed = [0, 0, 0, 0, 0, .. EncodeIndexes(messageIndexes), .. payload];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), id);
        return framed;
    }

    /// <param name="messageIndexes">Required for Protobuf; null for the other formats.</param>
    public static byte[] GuidHeader(Guid guid, int[]? messageIndexes = null) =>
        [1, .. guid.ToByteArray(bigEndian: true), .. EncodeIndexes(messageIndexes)];

    private static byte[] EncodeIndexes(int[]? indexes)
    {
        if (indexes is null or [0])
        {
            return indexes is null ? [] : [0];
        }

        var bytes = new byte[indexes.Prepend(indexes.Length).Sum(CodedOutputStream.ComputeSInt32Size)];
        using var output = new CodedOutputStream(bytes);
        foreach (var number in indexes.Prepend(indexes.Length))
        {
            output.WriteSInt32(number);
        }

        return bytes;
    }
}
