using ActorBroker.Model.Options;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Commands;

/// <summary>The built-in stream over the processing log. It has ksqlDB's columns, so that existing queries compile.</summary>
internal static class SqlProcessingLogStream
{
    public const string Name = "KSQL_PROCESSING_LOG";

    private const string Position = "`topic` STRING, `PARTITION` INT, `OFFSET` BIGINT";
    private const string Message = $"""
        STRUCT<type INT,
          deserializationError STRUCT<target STRING, errorMessage STRING, recordB64 STRING, cause ARRAY<STRING>, {Position}>,
          recordProcessingError STRUCT<errorMessage STRING, record STRING, cause ARRAY<STRING>, {Position}>,
          productionError STRUCT<errorMessage STRING, {Position}>,
          serializationError STRUCT<target STRING, errorMessage STRING, record STRING, cause ARRAY<STRING>, `topic` STRING>,
          kafkaStreamsThreadError STRUCT<errorMessage STRING, threadName STRING, cause ARRAY<STRING>>>
        """;

    /// <summary>Returns null if the node writes no processing log.</summary>
    public static SqlSource? Of(SqlOptions options)
    {
        if (options.ProcessingLogRate == 0)
        {
            return null;
        }

        SqlSourceColumn[] columns =
        [
            new("LOGGER", SqlType.String, SqlColumnRole.Value),
            new("LEVEL", SqlType.String, SqlColumnRole.Value),
            new("TIME", SqlType.BigInt, SqlColumnRole.Value),
            new("MESSAGE", SqlTypeResolver.Resolve(SqlParser.ParseType(Message)), SqlColumnRole.Value),
        ];
        var declarations = string.Join(", ", columns.Select(static column => $"`{column.Name}` {column.Type}"));
        return new(Name, IsTable: false, options.ProcessingLogTopic, columns, new(SqlFormatKind.Kafka), new(SqlFormatKind.Json))
        {
            IsReadOnly = true,
            IsBuiltIn = true,
            Text = $"CREATE SOURCE STREAM {Name} ({declarations}) WITH (KAFKA_TOPIC='{options.ProcessingLogTopic}', VALUE_FORMAT='JSON');",
        };
    }
}
