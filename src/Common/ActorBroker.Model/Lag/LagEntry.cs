using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Model.Figures;

/// <summary>
/// A read-only broker entry of DescribeConfigs with the lag of the groups that the broker coordinates. A request has two keys: the
/// name and a <see cref="LagQuery"/>. It needs only Describe on the groups and topics. Other brokers respond without the entry.
/// </summary>
internal static class LagEntry
{
    public const string Name = "actorbroker.lag";

    public static string Format(LagQuery query) => JsonSerializer.Serialize(query, LagJson.Default.LagQuery);

    public static string Format(CoordinatorLag lag) => JsonSerializer.Serialize(lag, LagJson.Default.CoordinatorLag);

    public static CoordinatorLag Parse(string value) => JsonSerializer.Deserialize(value, LagJson.Default.CoordinatorLag)!;

    /// <summary>Returns null if the text is not a valid query.</summary>
    public static LagQuery? TryParseQuery(string text)
    {
        try
        {
            return JsonSerializer.Deserialize(text, LagJson.Default.LagQuery) is { StallMs: null or >= 0 } query ? query : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <param name="Group">Null for all groups of the broker.</param>
/// <param name="OnlyTroubled">Whether to omit the groups that have no cause, no risk and no loss.</param>
/// <param name="StallMs">The time without progress after which a group gets a cause; null for the broker's defaults.</param>
internal sealed record LagQuery(string? Group = null, bool OnlyTroubled = false, int? StallMs = null);

/// <param name="IsComplete">False if groups are missing, because their coordinator is loading, has moved or did not respond.</param>
internal sealed record CoordinatorLag(IReadOnlyList<GroupLagReport> Groups, bool IsComplete);

/// <summary>Asks a partition's replica for the records that a group has yet to read.</summary>
/// <param name="Finished">The ranges after <paramref name="From"/> that a share group has finished: first, end, first, end...</param>
internal sealed record BacklogQuery(string Topic, int Partition, long From, long[]? Finished = null);

/// <summary>A replica's response to a <see cref="BacklogQuery"/>.</summary>
/// <param name="Next">The offset of the first unread record, or the end.</param>
/// <param name="NextTimestampMs">That record's timestamp; negative if there is none.</param>
/// <param name="ExpiresAtMs">The earliest time at which <c>retention.ms</c> deletes that record.</param>
/// <param name="BlockingProducer">The producer of an open transaction that starts with that record.</param>
internal sealed record Backlog(
    long Start, long End, long Records, bool IsExact, long Next, long NextTimestampMs = -1, double RetentionUsed = 0,
    long? ExpiresAtMs = null, long? BlockingProducer = null);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(LagQuery))]
[JsonSerializable(typeof(CoordinatorLag))]
internal sealed partial class LagJson : JsonSerializerContext;
