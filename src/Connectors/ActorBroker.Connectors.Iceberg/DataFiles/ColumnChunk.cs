using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.DataFiles;

/// <summary>A column's compressed pages in one file, with their statistics.</summary>
internal sealed class ColumnChunk(LeafColumn column, PageCodec codec)
{
    private const int MaxFooterBoundBytes = 2048;
    private const int Plain = 0, RunLength = 3;

    // Decimals that are stored as integers compare as integers.
    private readonly IcebergKind order = column.Physical is PhysicalType.Int32 or PhysicalType.Int64 ? IcebergKind.Long
        : column.Field.Type.Kind;
    private long uncompressedBytes;
    private int uuidSigns;

    /// <summary>Gets the entries that are not in a page yet.</summary>
    public ColumnBuffer Open { get; } = new(column);

    public List<byte[]> Segments { get; } = [];

    public long Bytes { get; private set; }

    public long Count { get; private set; }

    public long Nulls { get; private set; }

    public long NaNs { get; private set; }

    /// <summary>Gets the least value as it is stored, or null if all are null or NaN, or if readers disagree on the order.</summary>
    public byte[]? Min { get; private set; }

    public byte[]? Max { get; private set; }

    /// <summary>Turns the open entries into a page. They must end with a row.</summary>
    public void Seal(ArrayBufferWriter<byte> scratch)
    {
        if (Open.Count == 0)
        {
            return;
        }

        scratch.ResetWrittenCount();
        Open.WritePage(scratch);
        var page = codec.Compress(scratch.WrittenSpan);
        var header = new ThriftStruct
        {
            [1] = 0,
            [2] = scratch.WrittenCount,
            [3] = page.Length,
            [4] = (int)Crc32.HashToUInt32(page),
            [5] = new ThriftStruct { [1] = Open.Count, [2] = Plain, [3] = RunLength, [4] = RunLength },
        }.ToBytes();
        Segments.AddRange(header, page);
        Bytes += header.Length + page.Length;
        uncompressedBytes += header.Length + scratch.WrittenCount;
        (Count, Nulls) = (Count + Open.Count, Nulls + Open.Nulls);
        UpdateBounds(column.Physical == PhysicalType.Int64 ? ExtremesOf(Open.Values) : Open.Values);
        Open.Clear();
    }

    /// <summary>Returns the footer's ColumnChunk.</summary>
    public ThriftStruct Describe(long offset)
    {
        // Readers cannot tell from a footer that there are NaNs, so such a column has no bounds there.
        var statistics = new ThriftStruct { [3] = Nulls };
        if (NaNs == 0 && Min?.Length <= MaxFooterBoundBytes && Max!.Length <= MaxFooterBoundBytes)
        {
            (statistics[5], statistics[6]) = (WithZeroSign(Max, 0), WithZeroSign(Min, 0x80));
        }

        return new()
        {
            [2] = 0L,
            [3] = new ThriftStruct
            {
                [1] = (int)column.Physical,
                [2] = new object[] { Plain, RunLength },
                [3] = column.Path,
                [4] = codec.Id,
                [5] = Count,
                [6] = uncompressedBytes,
                [7] = Bytes,
                [9] = offset,
                [12] = statistics,
            },
        };
    }

    /// <summary>Returns the least and the greatest of some longs.</summary>
    private static byte[] ExtremesOf(ReadOnlySpan<byte> values)
    {
        var (min, max) = (long.MaxValue, long.MinValue);
        for (var i = 0; i < values.Length; i += sizeof(long))
        {
            var value = BinaryPrimitives.ReadInt64LittleEndian(values[i..]);
            (min, max) = (Math.Min(min, value), Math.Max(max, value));
        }

        return values.IsEmpty ? [] : [.. SingleValue.Of(min), .. SingleValue.Of(max)];
    }

    /// <summary>Parquet requires a zero bound to cover both zeros.</summary>
    private byte[] WithZeroSign(byte[] bound, byte sign) =>
        order is IcebergKind.Float or IcebergKind.Double && SingleValue.ToReal(bound) == 0 ? [.. bound[..^1], sign] : bound;

    private void UpdateBounds(ReadOnlySpan<byte> values)
    {
        ReadOnlySpan<byte> min = Min, max = Max;
        var (hasBounds, width) = (Min is not null, column.Width);
        while (!values.IsEmpty)
        {
            var value = width > 0 ? values[..width] : values.Slice(sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(values));
            values = values[(width > 0 ? width : sizeof(int) + value.Length)..];
            if (SingleValue.IsNaN(order, value))
            {
                NaNs++;
                continue;
            }

            min = !hasBounds || SingleValue.Compare(order, value, min) < 0 ? value : min;
            max = !hasBounds || SingleValue.Compare(order, value, max) > 0 ? value : max;
            hasBounds = true;
            uuidSigns |= order == IcebergKind.Uuid ? SingleValue.UuidSigns(value) : 0;
        }

        (Min, Max) = hasBounds && int.PopCount(uuidSigns) <= 1 ? (min.ToArray(), max.ToArray()) : (null, null);
    }
}
