using System.Buffers.Binary;

namespace ActorBroker.Storage.Commits;

/// <summary>
/// The content of one commit file, and whether it is damaged. A block is written only after the previous one is synced,
/// so only the last block can be torn: an invalid block that a valid one of the same generation follows is damage.
/// Does no I/O. See docs/formats/commit-log.md.
/// </summary>
internal sealed class CommitFileScan
{
    private const int SlotBytes = 16;
    private const int MarkBytes = 512;

    /// <summary>Gets the generation's number, or -1 if the file is not in use.</summary>
    public long Generation { get; private set; } = -1;

    /// <summary>Gets the entries of all valid blocks of the generation, in order.</summary>
    public List<CommitEntry> Entries { get; } = [];

    /// <summary>Gets how committed blocks were lost; null if none is known to be.</summary>
    public string? Damage { get; private set; }

    /// <summary>Gets whether the last block is invalid. That is a torn write, unless the other file is newer.</summary>
    public bool HasInvalidEnd { get; private set; }

    /// <summary>Gets the number of blocks in which a flipped bit was corrected.</summary>
    public int CorrectedBlocks { get; private set; }

    private static ReadOnlySpan<byte> RetiredTag => "RETIRED."u8;

    /// <summary>Returns the sector that replaces the start of a file whose blocks are no longer needed.</summary>
    public static byte[] RetirementMark(long generation)
    {
        var mark = new byte[MarkBytes];
        for (var at = 0; at < mark.Length; at += SlotBytes)
        {
            RetiredTag.CopyTo(mark.AsSpan(at));
            BinaryPrimitives.WriteInt64BigEndian(mark.AsSpan(at + RetiredTag.Length), generation);
        }

        return mark;
    }

    /// <param name="file">The whole file. Flipped bits are corrected in it.</param>
    /// <param name="syncedLength">The length that the file is known to have had; 0 if unknown, as for files of older releases.</param>
    public static CommitFileScan Of(Memory<byte> file, long syncedLength)
    {
        var scan = new CommitFileScan();
        if (file.Length < syncedLength)
        {
            scan.Damage = $"it has {file.Length} bytes instead of {syncedLength}";
        }

        if (scan.FindGeneration(file, marksRetirement: syncedLength > 0) is { } generation)
        {
            scan.Generation = generation.Number;
            scan.ReadBlocks(file, generation);
        }

        return scan;
    }

    private CommitGeneration? FindGeneration(Memory<byte> file, bool marksRetirement)
    {
        if (TryReadBlock(file.Span, out var first, out _))
        {
            return first;
        }

        if (FindNewest(file.Span) is not { } newest)
        {
            return null;
        }

        if (CommitBlock.Resembles(file.Span, newest))
        {
            return newest;
        }

        // Older releases retire a file with zeros. A header of another generation is the torn start of the next use.
        var isExplained = ReadRetirement(file.Span) is { } retired
            ? retired >= newest.Number
            : !marksRetirement || CommitBlock.HasMagic(file.Span);
        if (!isExplained)
        {
            // The blocks may be retired, and then they could overwrite newer records. They are not replayed.
            Damage ??= "its first block is destroyed";
        }

        return null;
    }

    private void ReadBlocks(Memory<byte> file, CommitGeneration generation)
    {
        var expected = 0;
        for (var at = 0; at < file.Length;)
        {
            var block = file[at..];
            var resembles = CommitBlock.Resembles(block.Span, generation);
            if (!resembles || !TryReadBlock(block.Span, out var found, out var length) || found != generation)
            {
                HasInvalidEnd |= resembles;
                at += CommitBlock.Alignment;
                continue;
            }

            if (at != expected)
            {
                Damage ??= $"the block at position {expected} is invalid, although later blocks are valid";
            }

            CommitBlock.ReadAll(block[..length], Entries);
            expected = at += CommitBlock.Aligned(length);
            HasInvalidEnd = false;
        }
    }

    private bool TryReadBlock(Span<byte> block, out CommitGeneration generation, out int length)
    {
        if (CommitBlock.TryReadHeader(block, out generation, out length))
        {
            return true;
        }

        if (!CommitBlock.TryCorrectBit(block))
        {
            return false;
        }

        CorrectedBlocks++;
        return CommitBlock.TryReadHeader(block, out generation, out length);
    }

    /// <summary>Each use starts at the beginning, so the first valid block belongs to the newest use that left one.</summary>
    private static CommitGeneration? FindNewest(ReadOnlySpan<byte> file)
    {
        for (var at = CommitBlock.Alignment; at < file.Length; at += CommitBlock.Alignment)
        {
            if (CommitBlock.TryReadHeader(file[at..], out var generation, out _))
            {
                return generation;
            }
        }

        return null;
    }

    /// <summary>Returns the highest generation among the slots of the mark that are left, or null without a mark.</summary>
    private static long? ReadRetirement(ReadOnlySpan<byte> file)
    {
        long? retired = null;
        for (var at = 0; at < MarkBytes; at += SlotBytes)
        {
            if (file[at..].StartsWith(RetiredTag))
            {
                retired = Math.Max(retired ?? 0, BinaryPrimitives.ReadInt64BigEndian(file[(at + RetiredTag.Length)..]));
            }
        }

        return retired;
    }
}
