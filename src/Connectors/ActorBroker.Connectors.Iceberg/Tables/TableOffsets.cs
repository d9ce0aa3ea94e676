using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>How much of a partition a table has.</summary>
/// <param name="Origin">The id of the topic in which the offsets were assigned. Copies of that topic have the same offsets.</param>
/// <param name="TimestampMs">No record before <paramref name="Next"/> in the table is later than this.</param>
/// <param name="Log">The log that the records were read from, or null if the table does not say.</param>
/// <param name="LeaderEpoch">The leader epoch of <paramref name="Next"/> in that log, or -1.</param>
internal readonly record struct TableOffset(
    string Origin, long Next, long TimestampMs, LogVersion? Log = null, int LeaderEpoch = LogPosition.NoEpoch);

/// <summary>Identifies a partition's log for as long as none of its offsets is reused.</summary>
/// <param name="TopicId">The topic's id in its cluster.</param>
/// <param name="TruncationEpoch">The leader epoch of a mirror's last truncation, or -1.</param>
internal readonly record struct LogVersion(string TopicId, int TruncationEpoch);

/// <summary>Stores a connector's offsets in a table. See docs/formats/iceberg.md.</summary>
internal static class TableOffsets
{
    public static string KeyOf(string connector, string branch) =>
        $"actorbroker.offsets.{connector}{(branch == TableMetadata.MainBranch ? "" : "@" + branch)}";

    /// <summary>Returns the property with the offsets that release 0.5.0 wrote, and that no later commit has moved.</summary>
    public static string EarlierKeyOf(string key) => key.Insert("actorbroker.".Length, "earlier-");

    /// <summary>Reads the newest snapshot with offsets, or the table's property if that snapshot has expired.</summary>
    public static Dictionary<SinkPartition, TableOffset> Read(TableMetadata table, string branch, string key) =>
        Parse(table.History(branch).Select(snapshot => snapshot.Summary(key)).FirstOrDefault(static text => text is not null)
            ?? table.Property(key) ?? "[]")
        .UnionBy(Parse(table.Property(EarlierKeyOf(key)) ?? "[]"), static entry => entry.Key).ToDictionary();

    public static Dictionary<SinkPartition, TableOffset> Parse(string json) => JsonNode.Parse(json)!.AsArray()
        .SelectMany(static topic => topic!["next"]!.AsObject(), static (topic, entry) => (
            new SinkPartition((string)topic!["topic"]!, int.Parse(entry.Key, CultureInfo.InvariantCulture)),
            new TableOffset(
                (string)topic["id"]!, (long)entry.Value!, (long)topic["timestamp"]!,
                (string?)topic["log"] is { } log ? new LogVersion(log, (int?)topic["truncated"] ?? -1) : null,
                (int?)topic["epochs"]?[entry.Key] ?? LogPosition.NoEpoch)))
        .ToDictionary();

    public static string Format(Dictionary<SinkPartition, TableOffset> offsets) => new JsonArray(
    [
        .. offsets.OrderBy(static entry => entry.Key.Topic, StringComparer.Ordinal).ThenBy(static entry => entry.Key.Partition)
            .GroupBy(static entry => (entry.Key.Topic, entry.Value.Origin, entry.Value.Log)).Select(static topic =>
            {
                var json = new JsonObject
                {
                    ["topic"] = topic.Key.Topic,
                    ["id"] = topic.Key.Origin,
                    ["timestamp"] = topic.Max(static entry => entry.Value.TimestampMs),
                    ["next"] = new JsonObject(topic.Select(static entry =>
                        KeyValuePair.Create(ManifestFiles.Text(entry.Key.Partition), (JsonNode?)entry.Value.Next))),
                };
                if (topic.Key.Log is { } log)
                {
                    (json["log"], json["truncated"]) = (log.TopicId, log.TruncationEpoch);
                }

                if (topic.Any(static entry => entry.Value.LeaderEpoch >= 0))
                {
                    json["epochs"] = new JsonObject(topic.Select(static entry =>
                        KeyValuePair.Create(ManifestFiles.Text(entry.Key.Partition), (JsonNode?)entry.Value.LeaderEpoch)));
                }

                return json;
            }),
    ]).ToJsonString();
}
