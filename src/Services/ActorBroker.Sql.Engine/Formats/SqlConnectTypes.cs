using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Maps SQL types to Connect schemas and back.</summary>
internal static class SqlConnectTypes
{
    /// <summary>The precision that Confluent's converters assume if a schema has none.</summary>
    private const int DefaultPrecision = 64;

    /// <summary>Returns the position of the field with the exact name, or else with the name in any case, or -1.</summary>
    public static int IndexOf(ConnectSchema schema, string name)
    {
        var index = schema.IndexOf(name);
        for (var i = 0; index < 0 && i < schema.Fields.Length; i++)
        {
            index = schema.Fields[i].Name.Equals(name, StringComparison.OrdinalIgnoreCase) ? i : -1;
        }

        return index;
    }

    /// <summary>Returns the SQL type. A recursive or untyped value is a STRING that holds JSON.</summary>
    public static SqlType ToType(ConnectSchema? schema, bool foldsNames) => schema switch
    {
        null or { Target: not null } or { Type: ConnectType.String } => SqlType.String,
        { LogicalType: ConnectLogicalType.Decimal } => DecimalOf(schema),
        { LogicalType: ConnectLogicalType.Date } => SqlType.Date,
        { LogicalType: ConnectLogicalType.Time } => SqlType.Time,
        { LogicalType: ConnectLogicalType.Timestamp } => SqlType.Timestamp,
        { Type: <= ConnectType.Int32 } => SqlType.Int,
        { Type: ConnectType.Int64 } => SqlType.BigInt,
        { Type: <= ConnectType.Float64 } => SqlType.Double,
        { Type: ConnectType.Boolean } => SqlType.Boolean,
        { Type: ConnectType.Bytes } => SqlType.Bytes,
        { Type: ConnectType.Array } => SqlType.Array(ToType(schema.ValueSchema, foldsNames)),
        { Type: ConnectType.Map } => SqlType.Map(ToType(schema.KeySchema, foldsNames), ToType(schema.ValueSchema, foldsNames)),
        _ => StructOf(schema, foldsNames),
    };

    /// <summary>Returns names in upper case, except those that would then be equal.</summary>
    public static IEnumerable<string> FoldNames(IReadOnlyList<string> names)
    {
        var spellings = names.Distinct().ToLookup(static name => name, StringComparer.OrdinalIgnoreCase);
        return names.Select(name => spellings[name].Count() > 1 ? name : name.ToUpperInvariant());
    }

    /// <summary>Returns an optional schema. In Avro, each nested record is named after its path.</summary>
    public static ConnectSchema ToSchema(SqlType type, string? name, SqlFormatKind format)
    {
        var isAvro = format == SqlFormatKind.Avro;
        var schema = type.Kind switch
        {
            SqlTypeKind.Boolean => ConnectSchema.Boolean,
            SqlTypeKind.Int => ConnectSchema.Int32,
            SqlTypeKind.BigInt => ConnectSchema.Int64,
            SqlTypeKind.Double => ConnectSchema.Float64,
            SqlTypeKind.Decimal => ConnectSchema.Decimal(type.Scale).WithParameter(ConnectAvroNames.Precision, $"{type.Precision}"),
            SqlTypeKind.Bytes => ConnectSchema.Bytes,
            SqlTypeKind.Date => ConnectSchema.Date,
            SqlTypeKind.Time => ConnectSchema.Time,
            SqlTypeKind.Timestamp => ConnectSchema.Timestamp,
            SqlTypeKind.Array => ConnectSchema.Array(Nested(type.Element, "")),
            SqlTypeKind.Map => ConnectSchema.Map(Nested(type.Key, "_MapKey") with { IsOptional = false }, Nested(type.Value, "_MapValue")),
            SqlTypeKind.Struct => ConnectSchema.Struct(type.Fields.Select(Field)) with { Name = name },
            _ => ConnectSchema.String,
        };
        return schema.Optional();

        ConnectSchema Nested(SqlType inner, string suffix) => ToSchema(inner, isAvro ? name + suffix : null, format);

        ConnectField Field(SqlField member) => format == SqlFormatKind.JsonSr || IsIdentifier(member.Name)
            ? new(member.Name, Nested(member.Type, $"_{member.Name}"))
            : throw new FormatException($"`{member.Name}` is not a valid field name. Use letters, digits and underscores.");
    }

    private static bool IsIdentifier(string name) =>
        name is [not (>= '0' and <= '9'), ..] && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');

    private static SqlType StructOf(ConnectSchema schema, bool foldsNames)
    {
        string[] names = [.. schema.Fields.Select(static member => member.Name)];
        return SqlType.Struct(schema.Fields.Zip(
            foldsNames ? FoldNames(names) : names, (member, name) => new SqlField(name, ToType(member.Schema, foldsNames))));
    }

    private static SqlType DecimalOf(ConnectSchema schema)
    {
        var scale = Math.Clamp(schema.Scale, 0, SqlDecimal.MaxPrecision);
        var precision = int.TryParse(schema.GetParameter(ConnectAvroNames.Precision), CultureInfo.InvariantCulture, out var digits)
            ? digits
            : DefaultPrecision;
        return SqlType.Decimal(Math.Clamp(precision, Math.Max(scale, 1), SqlDecimal.MaxPrecision), scale);
    }
}
