using System.Text.Json.Serialization;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Catalog;

internal enum SqlColumnRole
{
    Value,
    Key,
    Header,
}

internal enum SqlKeyWindowKind
{
    Tumbling,
    Hopping,
    Session,
}

internal sealed record SqlSourceColumn(string Name, SqlType Type, SqlColumnRole Role)
{
    /// <summary>Gets the header that a header column holds, or null if it holds all headers.</summary>
    public string? HeaderKey { get; init; }
}

/// <summary>The window in a record's key. Sessions have no size.</summary>
internal sealed record SqlKeyWindow(SqlKeyWindowKind Kind, long? SizeMs = null);

/// <summary>A stream or table: a topic with a schema.</summary>
internal sealed record SqlSource(
    string Name, bool IsTable, string Topic, IReadOnlyList<SqlSourceColumn> Columns, SqlFormat KeyFormat, SqlFormat ValueFormat)
{
    public static readonly IReadOnlyList<SqlField> PseudoColumns =
        [new("ROWTIME", SqlType.BigInt), new("ROWPARTITION", SqlType.Int), new("ROWOFFSET", SqlType.BigInt)];

    public static readonly IReadOnlyList<SqlField> WindowBounds = [new("WINDOWSTART", SqlType.BigInt), new("WINDOWEND", SqlType.BigInt)];

    public SqlKeyWindow? Window { get; init; }

    public string? TimestampColumn { get; init; }

    public string? TimestampFormat { get; init; }

    /// <summary>Gets a value indicating whether it was created with SOURCE.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Gets the statement that created it.</summary>
    public string Text { get; init; } = "";

    /// <summary>Gets whether its columns were inferred from JSON records. A fraction in an integer column is then an error.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasSampledTypes { get; init; }

    /// <summary>Gets whether it stands for a topic in a push query, with types that were guessed from samples.</summary>
    [JsonIgnore]
    public bool IsSampled { get; init; }

    /// <summary>Gets whether the node declares it, without a command.</summary>
    [JsonIgnore]
    public bool IsBuiltIn { get; init; }

    [JsonIgnore]
    public string Kind => IsTable ? "TABLE" : "STREAM";

    [JsonIgnore]
    public SqlRecordPart KeyPart => PartOf(SqlColumnRole.Key, KeyFormat);

    [JsonIgnore]
    public SqlRecordPart ValuePart => PartOf(SqlColumnRole.Value, ValueFormat);

    /// <summary>Gets the layout of a row: the columns, the pseudo columns and any window bounds.</summary>
    [JsonIgnore]
    public IReadOnlyList<SqlField> RowFields =>
    [
        .. Columns.Select(static column => new SqlField(column.Name, column.Type)),
        .. PseudoColumns,
        .. Window is null ? [] : WindowBounds,
    ];

    /// <summary>Gets the index of the TIMESTAMP column, or -1.</summary>
    [JsonIgnore]
    public int TimestampSlot => Columns.ToList().FindIndex(column => column.Name == TimestampColumn);

    public int[] SlotsOf(SqlColumnRole role) => [.. Enumerable.Range(0, Columns.Count).Where(slot => Columns[slot].Role == role)];

    private SqlRecordPart PartOf(SqlColumnRole role, SqlFormat format) =>
        new(Topic, role == SqlColumnRole.Key, format, FieldsOf(role)) { IsSampled = IsSampled, IsExact = HasSampledTypes };

    private SqlField[] FieldsOf(SqlColumnRole role) =>
        [.. SlotsOf(role).Select(slot => new SqlField(Columns[slot].Name, Columns[slot].Type))];
}
