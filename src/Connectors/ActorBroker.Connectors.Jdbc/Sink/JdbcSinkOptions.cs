using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Sink;

internal enum JdbcInsertMode
{
    Insert,
    Upsert,
    Update,
}

internal enum JdbcKeyMode
{
    None,
    Kafka,
    RecordKey,
    RecordValue,
}

[IgnoredSettings("It concerns only SQL Server.", "mssql.use.merge.holdlock")]
internal sealed class JdbcSinkOptions : JdbcOptions
{
    [Setting("table.name.format", "The table, or schema.table. ${topic} is the record's topic.", Importance = SettingImportance.High)]
    public string TableNameFormat { get; init; } = "${topic}";

    [Setting("insert.mode", "The statement that writes a record.", Importance = SettingImportance.High)]
    public JdbcInsertMode InsertMode { get; init; }

    [Setting("pk.mode", "Where the primary key comes from.", Importance = SettingImportance.High)]
    public JdbcKeyMode KeyMode { get; init; }

    [Setting("pk.fields", "The key fields, or the column of a primitive key. The default is all fields.")]
    public IReadOnlyList<string> KeyFields { get; init; } = [];

    [Setting("delete.enabled", "Whether a null value deletes the row. It needs pk.mode=record_key.")]
    public bool DeletesRows { get; init; }

    [Setting("auto.create", "Whether to create a missing table.")]
    public bool AutoCreate { get; init; }

    [Setting("auto.evolve", "Whether to add columns, widen them and drop their NOT NULL as the records require.")]
    public bool AutoEvolve { get; init; }

    [Setting("rounding.enabled", "Whether a column may round a number or a time. If unset, that happens only without auto.create and "
        + "auto.evolve, never to a change event, and the task's status reports it.")]
    public bool? Rounds { get; init; }

    [Setting("fields.whitelist", "The value's fields to write. The default is all.")]
    public IReadOnlyList<string> IncludedFields { get; init; } = [];

    [Setting("string.output.value.column.name", "The column for a value that is a plain string.", Importance = SettingImportance.Low)]
    public string StringColumn { get; init; } = "record_value";

    [Setting("replace.null.with.default", "Whether a null field becomes its default. If unset, it does except in change events.")]
    public bool? ReplacesNullWithDefault { get; init; }

    [Setting("timestamp.fields.list", "The integer or string fields that hold timestamps.", Importance = SettingImportance.Low)]
    public IReadOnlyList<string> TimestampFields { get; init; } = [];

    [Setting("timestamp.precision.mode", "The unit of the fields in timestamp.fields.list.",
        OneOf = ["seconds", "milliseconds", "microseconds", "nanoseconds"],
        Importance = SettingImportance.Low)]
    public string TimestampUnit { get; init; } = "microseconds";

    [Setting("date.timezone", "DB_TIMEZONE shifts dates into db.timezone, which is a day early west of Greenwich.",
        OneOf = ["UTC", "DB_TIMEZONE"], Importance = SettingImportance.Low)]
    public string DateZone { get; init; } = "UTC";

    [Setting("unavailable.value.placeholder", "Debezium's marker for an unchanged large value. Updates keep such a column.",
        Importance = SettingImportance.Low)]
    public string Placeholder { get; init; } = UnavailableValue.DefaultText;

    [Setting("offsets.table", "A table for offsets, written in the same transaction as the rows, for exactly-once delivery.")]
    public string OffsetsTable { get; init; } = "";

    [Setting("batch.size", "The maximum number of rows in a statement.", Min = 0)]
    public int BatchSize { get; init; } = 3000;

    [Setting("max.retries", "How many times to retry after a transient error before the task fails.", Min = 0)]
    public int MaxRetries { get; init; } = 10;

    [Setting("retry.backoff.ms", "The delay before a retry.", Min = 0)]
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromSeconds(3);

    [Setting("trim.sensitive.log", "Whether to omit the database's message about a rejected row, which can quote values.",
        Importance = SettingImportance.Low)]
    public bool TrimsErrors { get; init; }

    /// <summary>Returns whether a column is NULL when a document lacks its field.</summary>
    public bool Mirrors(SqlColumn column) => column.IsDocumentField && (IncludedFields.Count == 0 || IncludedFields.Contains(column.Name));
}
