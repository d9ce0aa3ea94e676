using System.Buffers;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace ActorBroker.Connect.Runtime;

internal enum RowRole : byte
{
    /// <summary>What the source has.</summary>
    Expected,

    /// <summary>What the topic or the copy has.</summary>
    Found,

    /// <summary>A change that was in flight during the comparison.</summary>
    InFlight,
}

/// <param name="Column">The hash of the column's name.</param>
/// <param name="Value">The hash of the canonical text, <see cref="Null"/> or <see cref="Unavailable"/>.</param>
/// <param name="IsDefault">Whether a row from before the column was added has this value.</param>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal readonly record struct CellDigest(ulong Column, ulong Value, bool IsDefault)
{
    public const ulong Null = 0;
    public const ulong Unavailable = 1;

    public static ulong Hash(string? text) => text is null ? Null
        : ReferenceEquals(text, ChangeRows.Unavailable) ? Unavailable
        : XxHash3.HashToUInt64(MemoryMarshal.AsBytes(text.AsSpan())) | 2;
}

/// <summary>A row in a <see cref="SpillFile"/>: a header, its key, its key in the source, and a hash of each value.</summary>
internal readonly struct RowDigest(ReadOnlyMemory<byte> entry)
{
    // UTF-8 never has these bytes.
    private const byte NullPart = 0xFE;
    private const byte EndOfPart = 0xFF;

    private static readonly int HeaderBytes = Unsafe.SizeOf<Header>();

    public ReadOnlySpan<byte> Bytes => entry.Span;

    public RowRole Role => Head.Role;

    /// <summary>Gets whether this is a row, and neither a delete nor the default value.</summary>
    public bool Exists => !entry.IsEmpty && !Head.IsDelete;

    public long Version => entry.IsEmpty ? long.MinValue : Head.Version;

    public UInt128 KeyHash => XxHash128.HashToUInt128(Bytes.Slice(HeaderBytes, Head.KeyBytes));

    public ReadOnlySpan<CellDigest> Cells =>
        MemoryMarshal.Cast<byte, CellDigest>(Bytes[(HeaderBytes + Head.KeyBytes + Head.SourceKeyBytes)..]);

    private Header Head => MemoryMarshal.Read<Header>(Bytes);

    /// <summary>Creates a digest that is valid until the buffer is used again.</summary>
    public static RowDigest Write(
        ArrayBufferWriter<byte> buffer, RowRole role, in ComparedRow row, string?[] sourceKey, ReadOnlySpan<CellDigest> cells)
    {
        buffer.ResetWrittenCount();
        buffer.GetSpan(HeaderBytes);
        buffer.Advance(HeaderBytes);
        var header = new Header(role, row.Values is null, row.Version, WriteKey(buffer, row.Key), WriteKey(buffer, sourceKey));
        buffer.Write(MemoryMarshal.AsBytes(cells));
        MemoryMarshal.Write(MemoryMarshal.AsMemory(buffer.WrittenMemory).Span, header);
        return new(buffer.WrittenMemory);
    }

    /// <summary>Returns the key that the source knows the row by, or else its own.</summary>
    public string?[] ReadKey()
    {
        var bytes = Head.SourceKeyBytes > 0
            ? Bytes.Slice(HeaderBytes + Head.KeyBytes, Head.SourceKeyBytes)
            : Bytes.Slice(HeaderBytes, Head.KeyBytes);
        List<string?> parts = [];
        foreach (var part in bytes.Split(EndOfPart))
        {
            parts.Add(bytes[part] is [NullPart] ? null : Encoding.UTF8.GetString(bytes[part]));
        }

        return [.. parts.SkipLast(1)];
    }

    /// <param name="likelyIndex">Where to look first. Two rows usually have their columns in the same order.</param>
    public ulong? Find(ulong column, int likelyIndex = 0)
    {
        var cells = Cells;
        for (var step = 0; step < cells.Length; step++)
        {
            var cell = cells[(likelyIndex + step) % cells.Length];
            if (cell.Column == column)
            {
                return cell.Value;
            }
        }

        return null;
    }

    /// <summary>Returns a copy whose unavailable values are those of the previous version.</summary>
    public RowDigest Succeed(RowDigest previous)
    {
        var copy = Bytes.ToArray();
        foreach (ref var cell in MemoryMarshal.Cast<byte, CellDigest>(copy.AsSpan(^MemoryMarshal.AsBytes(Cells).Length..)))
        {
            if (cell.Value == CellDigest.Unavailable)
            {
                cell = cell with { Value = previous.Find(cell.Column) ?? cell.Value };
            }
        }

        return new(copy);
    }

    private static int WriteKey(ArrayBufferWriter<byte> buffer, string?[] key)
    {
        var start = buffer.WrittenCount;
        foreach (var part in key)
        {
            buffer.Advance(Encoding.UTF8.GetBytes(part, buffer.GetSpan(Encoding.UTF8.GetMaxByteCount(part?.Length ?? 0))));
            buffer.Write(part is null ? [NullPart, EndOfPart] : [EndOfPart]);
        }

        return buffer.WrittenCount - start;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct Header(RowRole Role, bool IsDelete, long Version, int KeyBytes, int SourceKeyBytes);
}
