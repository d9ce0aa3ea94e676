using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>The key and the value that a query on a topic would infer.</summary>
/// <param name="Values">The number of sampled values.</param>
internal sealed record SqlTopicSample(SqlRecordPart Key, SqlRecordPart Value, int Values);

/// <summary>Gives a JSON stream or table that lists no columns those of a sample of its topic.</summary>
internal static class SqlSampledColumns
{
    private const string Advice = "List the columns after the name.";

    public static bool AppliesTo(SqlSource declared) =>
        declared is { Columns: [], ValueFormat: { Kind: SqlFormatKind.Json, WrapSingleValue: not false } };

    /// <param name="sample">Null if the topic does not exist yet.</param>
    public static SqlSource Apply(SqlSource declared, SqlTopicSample? sample, SqlWithClause with)
    {
        var problem = sample switch
        {
            null or { Values: 0 } => "it has no values. Produce some records first, or list the columns after the name.",
            { Value.Format: { Kind: not (SqlFormatKind.Json or SqlFormatKind.Kafka), Name: var format } } =>
                $"its values are {format}. Set VALUE_FORMAT='{format}'.",
            { Value.Format.Kind: SqlFormatKind.Kafka } => $"its values are not JSON objects with 1 to 1,000 different names. {Advice}",
            _ when sample.Value.Columns.FirstOrDefault(IsReserved) is { } field => $"the property name {field.Name} is reserved. {Advice}",
            _ => null,
        };
        if (problem is not null)
        {
            throw new SqlException($"Failed to infer columns from topic '{declared.Topic}': {problem}", with.SpanOf("KAFKA_TOPIC"));
        }

        List<SqlField> values = [.. sample!.Value.Columns.Where(field => !(sample.Value.IsEnveloped && SqlEnvelope.IsMember(field.Name)))];
        var (keyFormat, keys) = KeyOf(declared, sample.Key, values, isFormatSet: with.Text("KEY_FORMAT") is not null);
        List<SqlSourceColumn> columns = [];
        foreach (var (field, role) in keys.Select(static key => (key, SqlColumnRole.Key))
            .Concat(values.Select(static value => (value, SqlColumnRole.Value))))
        {
            SqlColumnRules.Add(columns, new(field.Name, field.Type, role), with.Span);
        }

        return declared with { Columns = columns, KeyFormat = keyFormat, HasSampledTypes = true };
    }

    /// <summary>Returns the statement that created a stream or table, with the columns and the key format that were sampled.</summary>
    public static string StatementOf(SqlSource source)
    {
        if (!source.HasSampledTypes || SqlParser.ParseStatement(source.Text) is not CreateSourceStatement { Columns: [] } create)
        {
            return source.Text;
        }

        var key = source.IsTable ? ColumnConstraint.PrimaryKey : ColumnConstraint.Key;
        var columns = source.Columns.Select(column => new ColumnDeclaration(
            column.Name, SqlParser.ParseType($"{column.Type}"), column.Role == SqlColumnRole.Key ? key : ColumnConstraint.None, null));

        // A declared key with one column has no object around it, unless the column is a STRUCT.
        if (source is { KeyFormat.WrapSingleValue: true, KeyPart: { Columns: [var only] } part })
        {
            var wrapped = SqlParser.ParseType($"{SqlType.Struct(only)}");
            columns = columns.Select(column => column.Constraint == key ? column with { Name = part.BareName, Type = wrapped } : column);
        }

        var isImplied = source.KeyFormat.Kind == SqlFormatKind.Kafka
            || create.Properties.Any(static one => one.Name is "KEY_FORMAT" or "FORMAT");
        return SqlFormatter.Format(create with
        {
            Columns = [.. columns],
            Properties = isImplied ? create.Properties : [.. create.Properties, new("KEY_FORMAT", source.KeyFormat.Name)],
        });
    }

    private static bool IsReserved(SqlField field) =>
        SqlSource.PseudoColumns.Concat(SqlSource.WindowBounds).Any(pseudo => pseudo.Name == field.Name);

    /// <summary>Returns no columns if the keys do not have the format that the statement sets.</summary>
    private static (SqlFormat, IReadOnlyList<SqlField>) KeyOf(
        SqlSource declared, SqlRecordPart key, List<SqlField> values, bool isFormatSet)
    {
        var format = declared.KeyFormat;
        var isJson = key.Format.Kind == SqlFormatKind.Json;
        List<SqlField> fields = [.. key.Columns.Where(field => !(key.IsEnveloped && SqlEnvelope.IsMember(field.Name)))];
        if (declared.Window is not null || fields is [])
        {
            return (format, []);
        }

        if (isJson && (format.Kind == SqlFormatKind.Json || (format.Kind == SqlFormatKind.Kafka && !isFormatSet)))
        {
            // A stream finds its columns by name, so a key that shares a name with the value stays in one piece.
            format = format with { Kind = SqlFormatKind.Json };
            return fields.Exists(field => IsReserved(field) || values.Exists(value => value.Name == field.Name))
                ? (format, [new(key.BareName, SqlType.Struct(key.Columns))])
                : (format with { WrapSingleValue = fields.Count == 1 ? true : null }, fields);
        }

        return (format, format.Kind != SqlFormatKind.Kafka ? []
            : isJson ? [new(key.BareName, SqlType.String)]
            : key.Format.Kind == SqlFormatKind.Kafka ? fields : []);
    }
}
