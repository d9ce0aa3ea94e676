using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connectors.Iceberg.Format;

/// <summary>A field of a partition spec, and its transform.</summary>
/// <param name="Width">The number of buckets, or the width of a truncation.</param>
/// <param name="Source">The type of the source column.</param>
internal sealed partial record PartitionField(int Id, string Name, string Transform, int Width, int SourceId, IcebergType Source)
{
    private const long HourMicros = 3600 * EpochMicros.Second;
    private const int FirstId = 1000;
    private const int DaysIn400Years = 146_097;

    public IcebergType ResultType => Transform switch
    {
        "identity" or "truncate" or "void" => Source,
        "day" => new(IcebergKind.Date),
        _ => new(IcebergKind.Int),
    };

    private bool IsValid => !Source.IsNested && Transform switch
    {
        "identity" or "void" => true,
        "bucket" => Width > 0 && Source.Kind is not (IcebergKind.Boolean or IcebergKind.Float or IcebergKind.Double),
        "truncate" => Width > 0
            && Source.Kind is IcebergKind.Int or IcebergKind.Long or IcebergKind.Decimal or IcebergKind.String or IcebergKind.Binary,
        "year" or "month" or "day" => Source.Kind is IcebergKind.Date or IcebergKind.Timestamp or IcebergKind.Timestamptz,
        "hour" => Source.Kind is IcebergKind.Timestamp or IcebergKind.Timestamptz,
        _ => false,
    };

    public static PartitionField Parse(JsonNode json, int index, IcebergType schema)
    {
        var (sourceId, transform) = ((int)json["source-id"]!, ((string)json["transform"]!).Split('[', ']'));
        var source = schema.Flatten().FirstOrDefault(column => column.Field.Id == sourceId).Field?.Type;
        var width = transform.Length > 1 ? int.Parse(transform[1], CultureInfo.InvariantCulture) : 0;
        var field = new PartitionField(
            (int?)json["field-id"] ?? FirstId + index, (string)json["name"]!, transform[0], width, sourceId,
            source ?? new(IcebergKind.Int));
        return field.IsValid && (source is not null || field.Transform == "void")
            ? field
            : throw new NotSupportedException($"The partition field {field.Name} has the unsupported transform {json["transform"]}.");
    }

    /// <summary>Parses a setting such as <c>day(ts),bucket(id, 16),region</c>.</summary>
    /// <exception cref="FormatException">A term is invalid.</exception>
    public static List<(string Transform, string Column, int Width)> ParseTerms(string text) =>
        Split(text) is var terms && terms.DistinctBy(static term => (term.Transform, term.Column)).Count() == terms.Count
            ? terms
            : throw new FormatException("A column has the same transform twice.");

    /// <summary>Returns the spec of a new table, with the names that Java gives its fields.</summary>
    /// <exception cref="FormatException">A term does not fit the schema.</exception>
    public static PartitionField[] Plan(string text, IcebergType schema, StringComparer names) =>
    [
        .. ParseTerms(text).Select((term, index) =>
        {
            var (path, source) = schema.Flatten().FirstOrDefault(column => names.Equals(column.Path, term.Column));
            var suffix = term.Transform switch { "identity" => "", "truncate" => "_trunc", var name => "_" + name };
            var field = source is null
                ? throw new FormatException($"The record has no value for the partition column {term.Column}.")
                : new PartitionField(FirstId + index, path + suffix, term.Transform, term.Width, source.Id, source.Type);
            return field.IsValid ? field : throw new FormatException($"The {source.Type} column {path} has no {term.Transform} transform.");
        }),
    ];

    public JsonNode ToJson() => new JsonObject
    {
        ["name"] = Name,
        ["transform"] = Width == 0 ? Transform : FormattableString.Invariant($"{Transform}[{Width}]"),
        ["source-id"] = SourceId,
        ["field-id"] = Id,
    };

    /// <summary>Transforms a <see cref="SingleValue"/>.</summary>
    /// <exception cref="OverflowException">The result does not fit its type.</exception>
    public byte[]? Apply(byte[]? value) => value is null ? null : (Transform, Source.Kind) switch
    {
        ("identity", _) => value,
        ("void", _) => null,
        ("bucket", IcebergKind.Int or IcebergKind.Date) => Bucket(SingleValue.Of(SingleValue.ToInteger(value))),
        ("bucket", _) => Bucket(value),
        ("truncate", IcebergKind.Int) =>
            SingleValue.Of(checked((int)(EpochMicros.FloorDivide(SingleValue.ToInteger(value), Width) * Width))),
        ("truncate", IcebergKind.Long) => SingleValue.Of(checked(EpochMicros.FloorDivide(SingleValue.ToInteger(value), Width) * Width)),
        ("truncate", IcebergKind.Decimal) => TruncateDecimal(SingleValue.ToUnscaled(value)),
        ("truncate", var kind) => SingleValue.Truncate(kind, value, Width),
        ("hour", _) => SingleValue.Of(checked((int)EpochMicros.FloorDivide(SingleValue.ToInteger(value), HourMicros))),
        (_, var kind) =>
            SingleValue.Of(FromDays(EpochMicros.FloorDivide(SingleValue.ToInteger(value), kind == IcebergKind.Date ? 1 : EpochMicros.Day))),
    };

    private static List<(string Transform, string Column, int Width)> Split(string text) =>
    [
        .. Separator().Split(text).Select(static term => term.Trim()).Where(static term => term != "").Select(static term =>
        {
            var call = Call().Match(term).Groups;
            return call[0].Success
                ? (call["name"].Value, call["column"].Value,
                    call["width"].Success ? int.Parse(call["width"].Value, CultureInfo.InvariantCulture) : 0)
                : !term.AsSpan().ContainsAny('(', ')') ? ("identity", term, 0)
                : throw new FormatException(
                    $"'{term}' is not a column, year(c), month(c), day(c), hour(c), bucket(c, count) or truncate(c, width).");
        }),
    ];

    /// <summary>MurmurHash3, the 32-bit variant for x86, with the seed 0.</summary>
    private static int Murmur3(ReadOnlySpan<byte> data)
    {
        var (hash, length, tail) = (0u, (uint)data.Length, 0u);
        for (; data.Length >= 4; data = data[4..])
        {
            hash = (BitOperations.RotateLeft(hash ^ Mix(BinaryPrimitives.ReadUInt32LittleEndian(data)), 13) * 5) + 0xe6546b64;
        }

        for (var i = 0; i < data.Length; i++)
        {
            tail |= (uint)data[i] << (8 * i);
        }

        hash ^= Mix(tail) ^ length;
        hash = (hash ^ (hash >> 16)) * 0x85ebca6b;
        hash = (hash ^ (hash >> 13)) * 0xc2b2ae35;
        return (int)(hash ^ (hash >> 16));

        static uint Mix(uint block) => BitOperations.RotateLeft(block * 0xcc9e2d51, 15) * 0x1b873593;
    }

    [GeneratedRegex(@",(?![^()]*\))")]
    private static partial Regex Separator();

    [GeneratedRegex(
        @"^((?<name>year|month|day|hour)s?\(\s*(?<column>[^,()]+?)"
        + @"|(?<name>bucket|truncate)\(\s*(?<column>[^,()]+?)\s*,\s*(?<width>[1-9][0-9]{0,8}))\s*\)$")]
    private static partial Regex Call();

    private byte[] Bucket(byte[] value) => SingleValue.Of((Murmur3(value) & int.MaxValue) % Width);

    private byte[] TruncateDecimal(BigInteger unscaled)
    {
        var result = unscaled - (((unscaled % Width) + Width) % Width);
        return BigInteger.Abs(result) < BigInteger.Pow(10, Source.Size) ? SingleValue.Of(result) : throw new OverflowException();
    }

    private int FromDays(long days)
    {
        // The calendar repeats every 400 years, which extends DateTime to any date.
        var cycles = EpochMicros.FloorDivide(days, DaysIn400Years);
        var date = DateTime.UnixEpoch.AddDays(days - (cycles * DaysIn400Years));
        var years = (int)(cycles * 400) + date.Year - 1970;
        return Transform switch { "year" => years, "month" => (years * 12) + date.Month - 1, _ => (int)days };
    }
}
