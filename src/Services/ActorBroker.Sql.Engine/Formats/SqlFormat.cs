using System.Text.Json.Serialization;
using ActorBroker.Schemas;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>The serialization formats. Stored plans contain these names.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<SqlFormatKind>))]
internal enum SqlFormatKind
{
    None,
    Kafka,
    Json,
    Delimited,
    Avro,
    Protobuf,
    JsonSr,
    ProtobufNoSr,
}

/// <summary>The format of a topic's keys or values, with the options from a <c>WITH</c> clause.</summary>
internal sealed record SqlFormat(SqlFormatKind Kind)
{
    private static readonly string[] Names = ["NONE", "KAFKA", "JSON", "DELIMITED", "AVRO", "PROTOBUF", "JSON_SR", "PROTOBUF_NOSR"];

    public char? Delimiter { get; init; }

    /// <summary>Gets whether a single column is nested in an object. By default, a value is wrapped and a key is not.</summary>
    public bool? WrapSingleValue { get; init; }

    public int? SchemaId { get; init; }

    public string? SchemaFullName { get; init; }

    /// <summary>Gets how Protobuf represents NULL: <c>OPTIONAL</c> or <c>WRAPPER</c>. By default, NULL is read back as zero.</summary>
    public string? ProtobufNullable { get; init => field = value?.ToUpperInvariant(); }

    /// <summary>Gets whether a field with one of Protobuf's wrapper types is a nullable scalar instead of a STRUCT.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool UnwrapsPrimitives { get; init; }

    [JsonIgnore]
    public string Name => Names[(int)Kind];

    [JsonIgnore]
    public bool UsesRegistry => Kind is SqlFormatKind.Avro or SqlFormatKind.Protobuf or SqlFormatKind.JsonSr;

    [JsonIgnore]
    public SchemaFormat SchemaFormat =>
        IsProtobuf ? SchemaFormat.Protobuf : Kind == SqlFormatKind.Avro ? SchemaFormat.Avro : SchemaFormat.Json;

    [JsonIgnore]
    public bool IsProtobuf => Kind is SqlFormatKind.Protobuf or SqlFormatKind.ProtobufNoSr;

    private bool IsFlat => Kind is SqlFormatKind.None or SqlFormatKind.Kafka or SqlFormatKind.Delimited;

    public static SqlFormat Parse(string name, SqlSpan span) => Array.IndexOf(Names, name.ToUpperInvariant()) is >= 0 and var index
        ? new((SqlFormatKind)index)
        : throw new SqlException($"Unknown format '{name}'. Use one of {string.Join(", ", Names.Order())}.", span);

    public static char ParseDelimiter(string text, SqlSpan span) => text.ToUpperInvariant() switch
    {
        "SPACE" => ' ',
        "TAB" => '\t',
        [not ('"' or '\r' or '\n')] => text[0],
        _ => throw new SqlException("A delimiter must be 'SPACE', 'TAB', or one character other than a quote or a line break.", span),
    };

    /// <summary>Returns whether a single column is serialized as a bare value.</summary>
    public bool Unwraps(bool isKey) => !IsProtobuf && !(WrapSingleValue ?? !isKey);

    /// <summary>Returns the format of a new stream or table. It unwraps primitives unless a column has the shape of a wrapper.</summary>
    public SqlFormat ForColumns(IEnumerable<SqlField> columns) => this with
    {
        UnwrapsPrimitives = Kind == SqlFormatKind.Protobuf && !columns.SelectMany(static column => Flatten(column.Type))
            .Any(static type => type.Fields is [{ Name: "VALUE" or "value", Type.IsNested: false }]),
    };

    /// <summary>Checks that the format has these options and can represent these columns.</summary>
    public void Validate(IReadOnlyList<SqlField> columns, bool isKey, SqlSpan span)
    {
        if ((FindOptionError(isKey ? "KEY" : "VALUE") ?? FindColumnError(columns, isKey)) is { } error)
        {
            throw new SqlException(error, span);
        }
    }

    private static IEnumerable<SqlType> Flatten(SqlType type) => type.Kind switch
    {
        SqlTypeKind.Array => [type, .. Flatten(type.Element)],
        SqlTypeKind.Map => [type, .. Flatten(type.Key), .. Flatten(type.Element)],
        SqlTypeKind.Struct => [type, .. type.Fields.SelectMany(static member => Flatten(member.Type))],
        _ => [type],
    };

    private string? FindOptionError(string part) => this switch
    {
        { Delimiter: not null, Kind: not SqlFormatKind.Delimited } => $"{part}_DELIMITER requires the DELIMITED format, not {Name}.",
        { SchemaId: not null, UsesRegistry: false } => $"{part}_SCHEMA_ID requires the AVRO, PROTOBUF or JSON_SR format, not {Name}.",
        { SchemaFullName: not null, UsesRegistry: false, IsProtobuf: false } =>
            $"{part}_SCHEMA_FULL_NAME requires a format with a schema, not {Name}.",
        { SchemaFullName: "" } => $"{part}_SCHEMA_FULL_NAME cannot be empty.",
        { ProtobufNullable: not null, IsProtobuf: false } => $"{part}_PROTOBUF_NULLABLE_REPRESENTATION requires Protobuf, not {Name}.",
        { ProtobufNullable: not (null or "OPTIONAL" or "WRAPPER") } =>
            $"{part}_PROTOBUF_NULLABLE_REPRESENTATION must be 'OPTIONAL' or 'WRAPPER'.",
        { WrapSingleValue: true, IsFlat: true } => $"The {Name} format cannot wrap a value. Remove WRAP_SINGLE_VALUE.",
        { WrapSingleValue: false, IsProtobuf: true } => $"The {Name} format always wraps a value. Remove WRAP_SINGLE_VALUE.",
        _ => null,
    };

    private string? FindColumnError(IReadOnlyList<SqlField> columns, bool isKey)
    {
        var advice = $"Set {(isKey ? "KEY" : "VALUE")}_FORMAT to another format";
        var unsupported =
            from column in columns
            from type in Flatten(column.Type)
            let isMapInKey = isKey && type.Kind == SqlTypeKind.Map
            where isMapInKey || !Supports(type)
            select isMapInKey
                ? $"The key column {column.Name} contains a map. A key cannot, because equal maps may have different bytes."
                : $"The {Name} format does not support the type {type} in column {column.Name}. {advice}, or change the type.";
        return (Kind, columns.Count) switch
        {
            (SqlFormatKind.None, _) when !isKey => $"The NONE format is only for keys. {advice}.",
            (SqlFormatKind.None, > 0) => $"The NONE format has no columns, but {columns[0].Name} is a key column. {advice}.",
            (SqlFormatKind.Kafka, > 1) => $"The KAFKA format supports only one column, not {columns.Count}. {advice}, such as 'JSON'.",
            (_, > 1) when !isKey && WrapSingleValue is not null => $"WRAP_SINGLE_VALUE requires one value column, not {columns.Count}.",
            _ => unsupported.FirstOrDefault(),
        };
    }

    private bool Supports(SqlType type) => Kind switch
    {
        SqlFormatKind.Kafka =>
            type.Kind is SqlTypeKind.Int or SqlTypeKind.BigInt or SqlTypeKind.Double or SqlTypeKind.String or SqlTypeKind.Bytes,
        SqlFormatKind.Delimited => type.Kind is not (SqlTypeKind.Array or SqlTypeKind.Map or SqlTypeKind.Struct),
        _ when IsProtobuf => type is not { Kind: SqlTypeKind.Array, Element.Kind: SqlTypeKind.Array or SqlTypeKind.Map },
        _ => type is not { Kind: SqlTypeKind.Map, Key.Kind: not SqlTypeKind.String },
    };
}
