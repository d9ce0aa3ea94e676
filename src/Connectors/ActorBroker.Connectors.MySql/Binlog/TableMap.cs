using System.Text;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Binlog;

/// <summary>How a column is stored in a row event.</summary>
internal enum StoredType : byte
{
    Tiny = 1,
    Short = 2,
    Long = 3,
    Float = 4,
    Double = 5,
    OldTimestamp = 7,
    LongLong = 8,
    Int24 = 9,
    Date = 10,
    OldTime = 11,
    OldDateTime = 12,
    Year = 13,
    VarChar = 15,
    Bit = 16,
    Timestamp = 17,
    DateTime = 18,
    Time = 19,
    CompressedBlob = 140,
    CompressedVarChar = 141,
    Vector = 242,
    Json = 245,
    Decimal = 246,
    Enum = 247,
    Set = 248,
    Blob = 252,
    Char = 254,
    Geometry = 255,
}

/// <summary>A column of a table map.</summary>
/// <param name="Size">The bytes of a value; or if negative, the bytes of the length that precedes it.</param>
/// <param name="Length">The bytes of a CHAR, or the digits of a DECIMAL or of a fraction of a second.</param>
internal readonly record struct StoredColumn(StoredType Type, int Size, int Length = 0, int Scale = 0)
{
    /// <summary>Returns the bytes that a number of decimal digits occupies.</summary>
    public static int DecimalBytes(int digits) => (digits / 9 * 4) + (((digits % 9) + 1) / 2);

    public ReadOnlySpan<byte> Slice(ref PacketCursor row) => row.Take(Size >= 0 ? Size : row.Integer(-Size));
}

/// <summary>The event that describes the table of the following row events.</summary>
/// <param name="Names">The columns' names, with <c>binlog_row_metadata=FULL</c>.</param>
internal sealed record TableMap(StoredColumn[] Columns, string[]? Names)
{
    public const int IdBytes = 6;

    /// <summary>Gets the encoded labels of each ENUM and SET column by its index, with <c>binlog_row_metadata=FULL</c>.</summary>
    public Dictionary<int, List<byte[]>> Labels { get; private init; } = [];

    public static (string Database, string Table) ReadName(ref PacketCursor body)
    {
        body.Take(IdBytes + 2);
        return (Encoding.UTF8.GetString(body.Take(body.Byte() + 1)[..^1]), Encoding.UTF8.GetString(body.Take(body.Byte() + 1)[..^1]));
    }

    /// <summary>Reads what follows the name.</summary>
    public static TableMap Read(ref PacketCursor body)
    {
        const int NamesField = 4, SetsField = 5, EnumsField = 6;
        var types = body.PackedBytes();
        var metadata = new PacketCursor(body.PackedBytes());
        body.Take((types.Length + 7) / 8);
        var columns = new StoredColumn[types.Length];
        for (var index = 0; index < types.Length; index++)
        {
            columns[index] = ReadColumn((StoredType)types[index], ref metadata);
        }

        List<string> names = [];
        Dictionary<int, List<byte[]>> labels = [];
        while (!body.IsEmpty)
        {
            var field = body.Byte();
            var value = new PacketCursor(body.PackedBytes());
            if (field is SetsField or EnumsField)
            {
                ReadLabels(ref value, columns, field == SetsField ? StoredType.Set : StoredType.Enum, labels);
            }

            while (field == NamesField && !value.IsEmpty)
            {
                names.Add(Encoding.UTF8.GetString(value.PackedBytes()));
            }
        }

        return new(columns, names.Count == columns.Length ? [.. names] : null) { Labels = labels };
    }

    private static void ReadLabels(ref PacketCursor field, StoredColumn[] columns, StoredType type, Dictionary<int, List<byte[]>> labels)
    {
        foreach (var index in Enumerable.Range(0, columns.Length).Where(index => columns[index].Type == type))
        {
            labels[index] = [];
            for (var count = field.Packed(); count > 0; count--)
            {
                labels[index].Add(field.PackedBytes().ToArray());
            }
        }
    }

    private static StoredColumn ReadColumn(StoredType type, ref PacketCursor metadata) => type switch
    {
        StoredType.Tiny or StoredType.Year => new(type, 1),
        StoredType.Short => new(type, 2),
        StoredType.Int24 or StoredType.Date or StoredType.OldTime => new(type, 3),
        StoredType.Long or StoredType.OldTimestamp => new(type, 4),
        StoredType.LongLong or StoredType.OldDateTime => new(type, 8),
        StoredType.Float => new(type, Within(metadata.Byte(), 4, 4)),
        StoredType.Double => new(type, Within(metadata.Byte(), 8, 8)),
        StoredType.VarChar or StoredType.CompressedVarChar => new(type, metadata.UInt16() > 255 ? -2 : -1),
        StoredType.Blob or StoredType.CompressedBlob or StoredType.Json or StoredType.Geometry or StoredType.Vector =>
            new(type, -Within(metadata.Byte(), 1, 4)),
        StoredType.Bit => new(type, Within(Math.Sign(metadata.Byte()) + metadata.Byte(), 1, 8)),
        StoredType.Time => WithFraction(type, 3, metadata.Byte()),
        StoredType.Timestamp => WithFraction(type, 4, metadata.Byte()),
        StoredType.DateTime => WithFraction(type, 5, metadata.Byte()),
        StoredType.Decimal => ForDecimal(Within(metadata.Byte(), 1, 65), metadata.Byte()),
        StoredType.Char => ForChar(metadata.Byte(), metadata.Byte()),
        _ => throw new BinlogException(
            $"A column has the unsupported binlog type {(int)type}. Rebuild the table with ALTER TABLE … FORCE."),
    };

    private static StoredColumn WithFraction(StoredType type, int size, int digits) =>
        new(type, size + ((Within(digits, 0, 6) + 1) / 2), digits);

    private static StoredColumn ForDecimal(int precision, int scale) => new(
        StoredType.Decimal, StoredColumn.DecimalBytes(precision - Within(scale, 0, precision)) + StoredColumn.DecimalBytes(scale),
            precision, scale);

    // The first byte is the real type. For a CHAR of more than 255 bytes, it also holds two inverted bits of the length.
    private static StoredColumn ForChar(int realType, int length)
    {
        if ((StoredType)realType is StoredType.Enum or StoredType.Set)
        {
            return new((StoredType)realType, Within(length, 1, 8));
        }

        length |= (~realType & 0x30) << 4;
        return new(StoredType.Char, length > 255 ? -2 : -1, length);
    }

    private static int Within(int value, int min, int max) =>
        value >= min && value <= max ? value : throw new InvalidDataException("A table map has an invalid column size.");
}
