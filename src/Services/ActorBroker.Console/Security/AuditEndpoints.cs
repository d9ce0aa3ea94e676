using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Security;

/// <summary>Something that was changed, or refused.</summary>
/// <param name="Client">Its client id.</param>
/// <param name="Allowed">False for what a right was missing for.</param>
/// <param name="Reason">The details of a change, or why it was refused.</param>
public sealed record AuditRow(long AtMs, string Principal, string Client, string Host, string Operation, string Resource, bool Allowed, string Reason);

/// <summary>Who changed what, from the topic of the audit, which the user must be allowed to read.</summary>
internal static class AuditEndpoints
{
    private const int Most = 5_000;

    /// <summary>The additional entries that are read from each partition, to make up for hidden housekeeping.</summary>
    private const int HousekeepingMargin = 1_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    public static void Map(RouteTable routes) =>
        routes.Get(
            "/audit?limit&internal",
            "Lists recent changes and denied requests, newest first. Set internal=true to include the services' housekeeping.",
            static () => SecurityJson.Default.IReadOnlyListAuditRow, ReadAsync);

    private static async Task<IReadOnlyList<AuditRow>> ReadAsync(ConsoleRequest request)
    {
        var limit = request.QueryNumber("limit", 200, 1, Most);
        var showsAll = request.QueryFlag("internal");
        var depth = showsAll ? limit : limit + HousekeepingMargin;
        var topic = request.Services.Node.AuditTopic
            ?? throw new ProblemException(404, "NO_AUDIT", "No audit topic is configured.",
                "Set audit.topic = audit on all nodes to enable it.");
        var described = (await request.User.Admin.DescribeTopicsAsync([topic], request.Cancellation).ConfigureAwait(false))[0];
        if (described.Error == ErrorCode.UnknownTopicOrPartition)
        {
            return []; // It is made with the first entry.
        }

        ProblemException.ThrowIf(described.Error, topic);
        TopicPartition[] partitions = [.. described.Partitions.Select(partition => new TopicPartition(topic, partition.Partition))];
        var ends = await OffsetsAsync(OffsetSpec.Latest).ConfigureAwait(false);
        var starts = await OffsetsAsync(OffsetSpec.Earliest).ConfigureAwait(false);
        var from = ends.Where(end => end.Value > starts.GetValueOrDefault(end.Key))
            .ToDictionary(static end => end.Key, end => Math.Max(starts.GetValueOrDefault(end.Key), end.Value - depth));
        var lines = await ConsumeAsync(request, from, ends).ConfigureAwait(false);

        // Services act as the node only for their own state. Everything else is recorded under the user's principal.
        return [.. lines.Where(line => showsAll || line.Principal != CallerIdentity.Node.Principal)
            .OrderByDescending(static line => line.AtMs).Take(limit)];

        async Task<Dictionary<TopicPartition, long>> OffsetsAsync(OffsetSpec spec) =>
            (await request.User.Admin.ListOffsetsAsync(partitions.ToDictionary(static one => one, _ => spec), cancellation: request.Cancellation).ConfigureAwait(false))
            .Where(static one => one.Error == ErrorCode.None).ToDictionary(static one => one.Partition, static one => one.Offset);
    }

    private static async Task<List<AuditRow>> ConsumeAsync(ConsoleRequest request, Dictionary<TopicPartition, long> from, Dictionary<TopicPartition, long> ends)
    {
        var rows = new List<AuditRow>();
        if (from.Count == 0)
        {
            return rows;
        }

        var user = request.User;
        var consumer = new KafkaConsumer(user.Consumer());
        await using (consumer.ConfigureAwait(false))
        {
            consumer.Assign(from);
            var left = from.Keys.ToHashSet();
            while (left.Count > 0 && await consumer.ConsumeAsync(Patience, request.Cancellation).ConfigureAwait(false) is { } record)
            {
                if (record.Value is { } line && Parse(line.Span) is { } row)
                {
                    rows.Add(row);
                }

                if (record.Offset >= ends[record.Partition] - 1)
                {
                    left.Remove(record.Partition);
                }
            }
        }

        return rows;
    }

    /// <summary>docs/operations/authorization.md describes the lines.</summary>
    /// <returns>Null for a line that is about no client, or is none of the node's.</returns>
    private static AuditRow? Parse(ReadOnlySpan<byte> line)
    {
        try
        {
            var reader = new Utf8JsonReader(line);
            using var parsed = JsonDocument.ParseValue(ref reader);
            var entry = parsed.RootElement;
            var isRefusal = Text("event") == "refusal";
            return entry.ValueKind != JsonValueKind.Object || Text("principal").Length == 0 ? null : new AuditRow(
                entry.GetProperty("time").GetDateTimeOffset().ToUnixTimeMilliseconds(), Text("principal"), Text("clientId"), Text("host"), isRefusal ? $"{Text("api")}: {Text("operation")}" : Text("api"),
                isRefusal ? $"{Text("resourceType")} {Text("resource")}" : Text("resource"), !isRefusal && Text("error") is "None" or "", isRefusal ? Text("reason") : Text("error") is "None" or "" ? Text("details") : Text("error"));

            string Text(string name) => entry.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or FormatException or InvalidOperationException)
        {
            return null;
        }
    }
}
