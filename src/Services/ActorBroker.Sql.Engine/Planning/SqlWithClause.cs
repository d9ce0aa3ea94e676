using System.Globalization;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>The WITH properties of a statement. Unknown properties are rejected.</summary>
internal sealed class SqlWithClause
{
    private const string AvroSchemaName = "VALUE_AVRO_SCHEMA_FULL_NAME";

    public static readonly string[] SinkProperties =
    [
        "KAFKA_TOPIC", "PARTITIONS", "REPLICAS", "RETENTION_MS", "FORMAT", "KEY_FORMAT", "VALUE_FORMAT", "KEY_DELIMITER",
        "VALUE_DELIMITER", "WRAP_SINGLE_VALUE", "TIMESTAMP", "TIMESTAMP_FORMAT", "KEY_SCHEMA_ID", "VALUE_SCHEMA_ID",
        "KEY_SCHEMA_FULL_NAME", "VALUE_SCHEMA_FULL_NAME", "KEY_PROTOBUF_NULLABLE_REPRESENTATION", "VALUE_PROTOBUF_NULLABLE_REPRESENTATION",
        AvroSchemaName,
    ];

    public static readonly string[] SourceProperties = [.. SinkProperties, "WINDOW_TYPE", "WINDOW_SIZE"];

    private readonly Dictionary<string, WithProperty> properties = [];

    /// <param name="span">Where to report a missing property.</param>
    public SqlWithClause(IEnumerable<WithProperty> written, string[] known, SqlSpan span)
    {
        Span = span;
        foreach (var property in written)
        {
            properties[property.Name] = known.Contains(property.Name) ? property : throw new SqlException(
                $"This statement has no property {property.Name}.{SqlSuggestions.DidYouMean(property.Name, known)}", property.Span);
        }
    }

    public SqlSpan Span { get; }

    public string? TimestampColumn => Text("TIMESTAMP") switch
    {
        ['`', .. var quoted, '`'] => quoted,
        ['"', .. var quoted, '"'] => quoted,
        var name => name?.ToUpperInvariant(),
    };

    public SqlSpan SpanOf(string name) => properties.GetValueOrDefault(name)?.Span ?? Span;

    public string? Text(string name) => properties.GetValueOrDefault(name)?.ValueText;

    public long? Number(string name, long min, long max) => Text(name) switch
    {
        null => null,
        var text when long.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max => number,
        _ => throw Invalid(name, $"must be an integer from {min} to {max}"),
    };

    /// <summary>Returns the key or value format. What the clause leaves open comes from <paramref name="inherited"/>.</summary>
    public SqlFormat Format(bool isKey, SqlFormat? inherited)
    {
        var part = isKey ? "KEY" : "VALUE";
        var name = Text("FORMAT") is null ? $"{part}_FORMAT" : "FORMAT";
        if (name == "FORMAT" && Text($"{part}_FORMAT") is not null)
        {
            throw Invalid(name, $"sets both formats, so it cannot be combined with {part}_FORMAT");
        }

        var kind = Text(name) is { } text
            ? SqlFormat.Parse(text, SpanOf(name)).Kind
            : inherited?.Kind ?? throw Invalid(name, $"is required, as in WITH ({name}='JSON')");
        var (fullName, avroName) = (Text($"{part}_SCHEMA_FULL_NAME"), isKey ? null : Text(AvroSchemaName));
        if (avroName is not null && (fullName is not null || kind != SqlFormatKind.Avro))
        {
            throw Invalid(AvroSchemaName, "is another name for VALUE_SCHEMA_FULL_NAME in the AVRO format. Use only the latter");
        }

        var defaults = inherited?.Kind == kind ? inherited : null;
        var delimiter = Text($"{part}_DELIMITER");
        return new(kind)
        {
            Delimiter = delimiter is null ? defaults?.Delimiter : SqlFormat.ParseDelimiter(delimiter, SpanOf($"{part}_DELIMITER")),
            WrapSingleValue = isKey ? null : Flag("WRAP_SINGLE_VALUE"),
            SchemaId = (int?)Number($"{part}_SCHEMA_ID", 0, int.MaxValue),
            SchemaFullName = fullName ?? avroName,
            ProtobufNullable = Text($"{part}_PROTOBUF_NULLABLE_REPRESENTATION") ?? defaults?.ProtobufNullable,
        };
    }

    public SqlKeyWindow? Window() => (Text("WINDOW_TYPE")?.ToUpperInvariant(), Text("WINDOW_SIZE")) switch
    {
        (null, null) => null,
        ("SESSION", null) => new(SqlKeyWindowKind.Session),
        ("TUMBLING", var size) => new(SqlKeyWindowKind.Tumbling, WindowSizeMs(size)),
        ("HOPPING", var size) => new(SqlKeyWindowKind.Hopping, WindowSizeMs(size)),
        (null or "SESSION", _) => throw Invalid("WINDOW_SIZE", "requires the WINDOW_TYPE 'TUMBLING' or 'HOPPING'"),
        _ => throw Invalid("WINDOW_TYPE", "must be 'TUMBLING', 'HOPPING' or 'SESSION'"),
    };

    public SqlException Invalid(string name, string problem) => new($"{name} {problem}.", SpanOf(name));

    private bool? Flag(string name) =>
        Text(name) is not { } text ? null : bool.TryParse(text, out var flag) ? flag : throw Invalid(name, "must be true or false");

    private long WindowSizeMs(string? text)
    {
        long sizeMs;
        try
        {
            sizeMs = SqlWindowRules.ToMs(SqlParser.ParseDuration(text ?? ""), Span);
        }
        catch (SqlException)
        {
            sizeMs = 0;
        }

        return sizeMs > 0 ? sizeMs : throw Invalid("WINDOW_SIZE", "must be set to a duration, such as '10 SECONDS'");
    }
}
