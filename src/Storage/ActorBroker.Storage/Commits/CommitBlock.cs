using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Commits;

/// <summary>One use of a commit file, from its beginning on. Blocks of earlier uses lie behind those of this one.</summary>
/// <param name="Number">Tells which of the two files is the newer one.</param>
/// <param name="Salt">Random, so that no record of an earlier use can pass for a block.</param>
internal readonly record struct CommitGeneration(long Number, long Salt);

/// <summary>Bytes of a segment; or, without any, that the earlier entries of the partition do not count any more.</summary>
/// <param name="Partition">The name of the partition's directory.</param>
internal readonly record struct CommitEntry(string Partition, Offset Segment, int Position, ReadOnlyMemory<byte> Bytes);

/// <summary>What is written to a commit file with one write and one sync. Reused. See docs/formats/commit-log.md.</summary>
internal sealed class CommitBlock
{
    /// <summary>Blocks begin at multiples of it, so that no write touches a page or a sector that an earlier one has made durable.</summary>
    public const int Alignment = 4096;

    /// <summary>Of an entry, beside the bytes of the segment.</summary>
    public const int MaxEntryOverhead = 1 + byte.MaxValue + PlaceBytes;

    private const int VersionAt = 4, NumberAt = 8, SaltAt = 16, LengthAt = 24, HeaderBytes = 28;
    private const int PlaceBytes = sizeof(long) + (2 * sizeof(int));

    /// <summary>"ABC1".</summary>
    private const int Version = 0x41424331;

    private const int MaxCorrectedBytes = 4 * 1024 * 1024;

    private byte[] bytes = [];
    private int length = HeaderBytes;

    public bool IsEmpty => length == HeaderBytes;

    /// <summary>Bytes that it takes in the file.</summary>
    public int Size => Aligned(length);

    /// <summary>Reads the entries of consecutive valid blocks, up to the first block that is invalid or of another use.</summary>
    /// <returns>Null if the first block is invalid.</returns>
    public static CommitGeneration? ReadAll(ReadOnlyMemory<byte> file, List<CommitEntry> entries)
    {
        CommitGeneration? first = null;
        while (TryReadHeader(file.Span, out var generation, out var length) && generation == (first ??= generation))
        {
            ReadEntries(file[..length], entries);
            file = file[Math.Min(Aligned(length), file.Length)..];
        }

        return first;
    }

    public static bool HasMagic(ReadOnlySpan<byte> block) =>
        block.Length >= HeaderBytes && BinaryPrimitives.ReadInt32BigEndian(block[VersionAt..]) == Version;

    /// <summary>Returns whether a block, which may be damaged, has the generation's number or its salt.</summary>
    public static bool Resembles(ReadOnlySpan<byte> block, CommitGeneration generation) =>
        block.Length >= HeaderBytes && (BinaryPrimitives.ReadInt64BigEndian(block[SaltAt..]) == generation.Salt
            || (HasMagic(block) && BinaryPrimitives.ReadInt64BigEndian(block[NumberAt..]) == generation.Number));

    /// <summary>Corrects a block that differs from its checksum in exactly one bit, which the CRC locates.</summary>
    public static bool TryCorrectBit(Span<byte> block)
    {
        const uint polynomial = 0x82F63B78;
        var length = block.Length < HeaderBytes ? 0 : BinaryPrimitives.ReadInt32BigEndian(block[LengthAt..]);
        if (length <= HeaderBytes || length > block.Length || length > MaxCorrectedBytes)
        {
            return false;
        }

        var crc = Crc32C.Compute(block[VersionAt..length]);
        var syndrome = crc ^ BinaryPrimitives.ReadUInt32BigEndian(block);
        if (BitOperations.IsPow2(syndrome))
        {
            BinaryPrimitives.WriteUInt32BigEndian(block, crc);
            return true;
        }

        // The CRC is linear: a flipped bit changes it by an amount that depends only on the bit's distance from the end.
        var change = polynomial;
        for (var bit = (length * 8) - 1; bit >= VersionAt * 8; bit--, change = (change >> 1) ^ ((change & 1) * polynomial))
        {
            if (change == syndrome)
            {
                block[bit / 8] ^= (byte)(1 << (bit % 8));
                if (HasMagic(block) && HasOnlyValidBatches(block[..length].ToArray()))
                {
                    return true;
                }

                block[bit / 8] ^= (byte)(1 << (bit % 8));
            }
        }

        return false;
    }

    public void Clear() => length = HeaderBytes;

    /// <returns>The room for the entry's bytes.</returns>
    public Span<byte> Add(ReadOnlySpan<char> partition, Offset segment, int position, int count)
    {
        if (Aligned(length + MaxEntryOverhead + count) is var needed && needed > bytes.Length)
        {
            Array.Resize(ref bytes, (int)BitOperations.RoundUpToPowerOf2((uint)needed));
        }

        bytes[length] = checked((byte)Encoding.ASCII.GetBytes(partition, bytes.AsSpan(length + 1)));
        var place = bytes.AsSpan(length + 1 + partition.Length);
        BinaryPrimitives.WriteInt64BigEndian(place, segment.Value);
        BinaryPrimitives.WriteInt32BigEndian(place[8..], position);
        BinaryPrimitives.WriteInt32BigEndian(place[12..], count);
        length += 1 + partition.Length + PlaceBytes + count;
        return place.Slice(PlaceBytes, count);
    }

    /// <returns>The whole block, valid until it is changed.</returns>
    public ReadOnlySpan<byte> Seal(CommitGeneration generation)
    {
        var block = bytes.AsSpan(0, Size);
        BinaryPrimitives.WriteInt32BigEndian(block[VersionAt..], Version);
        BinaryPrimitives.WriteInt64BigEndian(block[NumberAt..], generation.Number);
        BinaryPrimitives.WriteInt64BigEndian(block[SaltAt..], generation.Salt);
        BinaryPrimitives.WriteInt32BigEndian(block[LengthAt..], length);
        BinaryPrimitives.WriteUInt32BigEndian(block, Crc32C.Compute(block[VersionAt..length]));
        block[length..].Clear();
        return block;
    }

    public static int Aligned(int length) => (length + Alignment - 1) & -Alignment;

    public static bool TryReadHeader(ReadOnlySpan<byte> block, out CommitGeneration generation, out int length)
    {
        (generation, length) = (default, 0);
        if (block.Length < HeaderBytes || BinaryPrimitives.ReadInt32BigEndian(block[VersionAt..]) != Version)
        {
            return false;
        }

        generation = new CommitGeneration(BinaryPrimitives.ReadInt64BigEndian(block[NumberAt..]), BinaryPrimitives.ReadInt64BigEndian(block[SaltAt..]));
        length = BinaryPrimitives.ReadInt32BigEndian(block[LengthAt..]);
        return length >= HeaderBytes && length <= block.Length && BinaryPrimitives.ReadUInt32BigEndian(block) == Crc32C.Compute(block[VersionAt..length]);
    }

    /// <summary>A large torn block can look like one flipped bit by chance. The batches' own checksums rule that out.</summary>
    private static bool HasOnlyValidBatches(byte[] block)
    {
        List<CommitEntry> entries = [];
        try
        {
            ReadEntries(block, entries);
        }
        catch (IOException)
        {
            return false;
        }

        return entries.TrueForAll(static entry => BatchChecksum.ValidLength(entry.Bytes.Span) == entry.Bytes.Length);
    }

    /// <param name="block">Exactly one valid block, without its padding.</param>
    private static void ReadEntries(ReadOnlyMemory<byte> block, List<CommitEntry> entries)
    {
        var rest = block[HeaderBytes..];
        while (!rest.IsEmpty)
        {
            var entry = rest.Span;
            var start = 1 + entry[0] + PlaceBytes;
            var count = start <= entry.Length ? BinaryPrimitives.ReadInt32BigEndian(entry[(start - sizeof(int))..]) : -1;
            if (count < 0 || count > entry.Length - start)
            {
                throw new IOException("an entry of a commit file is longer than its block, whose checksum is valid");
            }

            var place = entry[(start - PlaceBytes)..];
            entries.Add(new CommitEntry(
                Encoding.ASCII.GetString(entry.Slice(1, entry[0])), new Offset(BinaryPrimitives.ReadInt64BigEndian(place)), BinaryPrimitives.ReadInt32BigEndian(place[8..]), rest.Slice(start, count)));
            rest = rest[(start + count)..];
        }
    }
}
