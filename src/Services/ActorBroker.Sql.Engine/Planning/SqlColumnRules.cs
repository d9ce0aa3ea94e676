using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Checks the columns of a stream or table.</summary>
internal static class SqlColumnRules
{
    public static bool IsReserved(string name) => SqlSource.PseudoColumns.Concat(SqlSource.WindowBounds).Any(field => field.Name == name);

    public static void CheckName(string name, SqlSpan span)
    {
        if (IsReserved(name))
        {
            throw new SqlException($"{name} is reserved for a pseudo column. Use another name or an alias.", span);
        }
    }

    public static void Add(List<SqlSourceColumn> columns, ColumnDeclaration declared, bool isTable, SqlTypeExpander types)
    {
        var type = types.Resolve(declared.Type);
        var problem = declared.Constraint switch
        {
            ColumnConstraint.Key when isTable => "A table has PRIMARY KEY columns. Replace KEY with PRIMARY KEY.",
            ColumnConstraint.PrimaryKey when !isTable => "A stream has no primary key. Replace PRIMARY KEY with KEY.",
            ColumnConstraint.Header when type != SqlType.Bytes => "A HEADER column must have the type BYTES.",
            ColumnConstraint.Headers when type != SqlHeaderColumns.AllHeaders =>
                $"A HEADERS column must have the type {SqlHeaderColumns.AllHeaders}.",
            ColumnConstraint.Header or ColumnConstraint.Headers when columns.Find(Overlaps) is { } other =>
                $"Column {other.Name} already holds this header. Declare one HEADERS column, or one HEADER column for each key.",
            _ => null,
        };
        if (problem is not null)
        {
            throw new SqlException(problem, declared.Span);
        }

        var role = declared.Constraint switch
        {
            ColumnConstraint.None => SqlColumnRole.Value,
            ColumnConstraint.Key or ColumnConstraint.PrimaryKey => SqlColumnRole.Key,
            _ => SqlColumnRole.Header,
        };
        Add(columns, new(declared.Name, type, role) { HeaderKey = declared.HeaderKey }, declared.Span);

        bool Overlaps(SqlSourceColumn other) => other.Role == SqlColumnRole.Header
            && (other.HeaderKey is null || declared.HeaderKey is null || other.HeaderKey == declared.HeaderKey);
    }

    public static void Add(List<SqlSourceColumn> columns, SqlSourceColumn column, SqlSpan span)
    {
        CheckName(column.Name, span);
        columns.Add(columns.Exists(other => other.Name == column.Name)
            ? throw new SqlException($"There is already a column named {column.Name}. Rename one of them.", span)
            : column);
    }

    /// <summary>Checks the columns against the formats and other properties.</summary>
    public static void Check(SqlSource source, SqlWithClause with)
    {
        if (source.KeyPart.Columns is [] && (source.IsTable || source.Window is not null))
        {
            throw new SqlException(
                source.IsTable
                    ? "A table requires a PRIMARY KEY column. Mark the column that is the record key, as in id STRING PRIMARY KEY."
                    : "A windowed stream requires a KEY column.",
                with.Span);
        }

        source.KeyFormat.Validate(source.KeyPart.Columns, true, with.SpanOf("KEY_FORMAT"));
        source.ValueFormat.Validate(source.ValuePart.Columns, false, with.SpanOf("VALUE_FORMAT"));
        if (FindTimestampProblem(source) is { } problem)
        {
            throw new SqlException(problem, with.SpanOf("TIMESTAMP"));
        }

        if (source.TimestampFormat is { } pattern)
        {
            SqlTimestamps.CheckPattern(pattern, with.SpanOf("TIMESTAMP_FORMAT"));
        }
    }

    private static string? FindTimestampProblem(SqlSource source) =>
        (source.TimestampColumn, source.Columns.ElementAtOrDefault(source.TimestampSlot)?.Type.Kind, source.TimestampFormat) switch
        {
            (null, _, null) or (_, SqlTypeKind.String, not null) or (_, SqlTypeKind.BigInt or SqlTypeKind.Timestamp, null) => null,
            ({ } name, null, _) => $"The TIMESTAMP column {name} does not exist."
                + SqlSuggestions.DidYouMean(name, source.Columns.Select(static column => column.Name)),
            (_, _, not null) => "TIMESTAMP_FORMAT requires TIMESTAMP to name a STRING column.",
            _ => "The TIMESTAMP column must be a BIGINT, a TIMESTAMP, or a STRING with a TIMESTAMP_FORMAT.",
        };
}
