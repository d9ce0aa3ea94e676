using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Decides how the topic of a stream or table is created, or checks an existing one.</summary>
internal static class SqlTopicRules
{
    private const int MaxPartitions = 10_000;
    private const long DefaultRetentionMs = 7 * TimeSpan.MillisecondsPerDay;

    public static string NameOf(SqlWithClause with, string? fallback)
    {
        var name = with.Text("KAFKA_TOPIC") ?? fallback ?? throw with.Invalid("KAFKA_TOPIC", "is required in the WITH clause");
        return TopicName.Problem(name) is { } problem
            ? throw with.Invalid("KAFKA_TOPIC", $"must be set to a valid topic name: {problem.TrimEnd('.')}")
            : name;
    }

    /// <summary>Returns the topic to create, or null if it exists.</summary>
    /// <param name="template">The topic whose partition count and replication factor are the defaults.</param>
    public static SqlTopicSpec? Plan(
        SqlSource source, SqlWithClause with, SqlTopicSpec? existing, SqlTopicSpec? template = null, SqlWindowStep? window = null)
    {
        var partitions = (int?)with.Number("PARTITIONS", 1, MaxPartitions);
        var replicas = (short?)with.Number("REPLICAS", 1, short.MaxValue);
        var retentionMs = with.Number("RETENTION_MS", -1, long.MaxValue);
        var isCompacted = source is { IsTable: true, Window: null };
        if (retentionMs is not null && isCompacted)
        {
            throw with.Invalid("RETENTION_MS", "does not apply to a table without windows, whose topic is compacted. Remove it");
        }

        if (existing is not null)
        {
            Compare("PARTITIONS", partitions, existing.Partitions);
            Compare("REPLICAS", replicas, existing.Replicas > 0 ? existing.Replicas : null);
            var configured = existing.Config.GetValueOrDefault("retention.ms");
            Compare("RETENTION_MS", retentionMs, configured is null ? null : long.Parse(configured, CultureInfo.InvariantCulture));
            return null;
        }

        var config = new Dictionary<string, string>
        {
            ["cleanup.policy"] = isCompacted ? "compact" : source.IsTable ? "compact,delete" : "delete",
        };
        if ((retentionMs ?? (window?.RetentionMs > DefaultRetentionMs ? window.RetentionMs : null)) is { } keptMs)
        {
            config["retention.ms"] = keptMs.ToString(CultureInfo.InvariantCulture);
        }

        return new(source.Topic, partitions ?? template!.Partitions, replicas ?? template?.Replicas ?? -1, config);

        void Compare(string name, long? wanted, long? actual)
        {
            if (wanted is not null && actual is not null && wanted != actual)
            {
                throw new SqlException(
                    $"Topic '{source.Topic}' already exists with {name}={actual}. Remove {name}, or use another topic.", with.SpanOf(name));
            }
        }
    }
}
