using System.Text.Json.Nodes;
using static ActorBroker.Diagnosis.ConnectorHealth;

namespace ActorBroker.Cli.Queues;

/// <summary>
/// Prints the results of <c>queues</c> as text or JSON. Clients choose the names and bodies, so control characters are
/// removed.
/// </summary>
internal sealed class QueuePrinter(CommandContext context, bool asJson)
{
    private static readonly (string, string)[] BindingColumns =
    [
        ("VHOST", "vhost"), ("SOURCE", "source"), ("DESTINATION", "destination"), ("TYPE", "destination_type"),
        ("ROUTING-KEY", "routing_key"),
        ("ARGUMENTS", "arguments"),
    ];

    public static IEnumerable<JsonObject> Items(JsonNode? list) => (list as JsonArray ?? []).OfType<JsonObject>();

    public static string Cell(JsonNode? value) => FirstLine(value switch
    {
        null or JsonObject { Count: 0 } => "-",
        JsonObject or JsonArray => JsonOutput.Of(value, indented: false),
        _ => $"{value}" is "" ? "-" : $"{value}".ReplaceLineEndings(@"\n"),
    });

    public void Lines(object result, params IEnumerable<string> lines)
    {
        foreach (var line in asJson ? [CommandContext.ToJson(result)] : lines.Select(FirstLine))
        {
            context.Line(line);
        }
    }

    public void Table(JsonNode? list, params (string Heading, string Field)[] columns)
    {
        if (asJson)
        {
            context.Json(list!);
            return;
        }

        context.Table(
            Array.ConvertAll(columns, static column => column.Heading),
            Items(list).Select(item => Array.ConvertAll(columns, column => Cell(item[column.Field]))));
    }

    public void Bindings(JsonNode list) => Table(list, BindingColumns);

    /// <param name="queue">The queue, with its bindings in <c>bindings</c>.</param>
    public void Describe(JsonObject queue)
    {
        var lifetime = (bool?)queue["exclusive"] == true ? "exclusive" : (bool?)queue["durable"] == true ? "durable" : "transient";
        var counters = queue["message_stats"];
        (string Name, string? Value)[] facts =
        [
            ("Type", $"{queue["type"]}, {lifetime}{((bool?)queue["auto_delete"] == true ? ", auto-delete" : "")}"),
            ("State", queue["node"] is { } node ? $"{queue["state"]} on {node}" : $"{queue["state"]}"),
            ("Problem", queue["problem"]?.ToString()),
            ("Topic", queue["topic"]?.ToString()),
            ("Ready", queue["messages_ready"] is { } ready ? $"{ready} ({queue["message_bytes_ready"]} bytes)" : null),
            ("Waiting since", (long?)queue["head_message_enqueued_at"] is { } ms and >= 0 and < 253_402_300_800_000
                ? $"{DateTimeOffset.FromUnixTimeMilliseconds(ms):u}"
                : null),
            ("Unacknowledged", queue["messages_unacknowledged"]?.ToString()),
            ("Consumers", queue["consumers"]?.ToString()),
            ("Totals", counters is null ? null
                : $"{counters["publish"]} published, {counters["ack"]} acknowledged, "
                    + $"{counters["dead_letter"]} dead-lettered, {counters["drop"]} dropped"),
            ("Arguments", Cell(queue["arguments"])),
            ("Policy", queue["policy"] is { } policy ? $"{policy} {Cell(queue["effective_policy_definition"])}" : null),
        ];
        Lines(queue,
        [
            $"Queue {Cell(queue["name"])} in vhost {Cell(queue["vhost"])}",
            .. facts.Where(static fact => fact.Value is not null).Select(static fact => $"  {fact.Name + ":",-16}{fact.Value}"),
            .. Items(queue["bindings"]).Where(static binding => $"{binding["source"]}" is not "").Select(static binding =>
                $"  {"Binding:",-16}from {Cell(binding["source"])}, routing key {Cell(binding["routing_key"])}, "
                + $"arguments {Cell(binding["arguments"])}"),
            .. Items(queue["consumer_details"]).Select(static consumer =>
                $"  {"Consumer:",-16}{Cell(consumer["consumer_tag"])} on {Cell(consumer["channel_details"]?["name"])}, "
                + $"prefetch {consumer["prefetch_count"]}"),
        ]);
    }

    public void Messages(JsonArray messages) => Lines(messages, Items(messages).SelectMany(static (message, index) => (string[])
    [
        $"Message {index + 1}: exchange {Cell(message["exchange"])}, routing key {Cell(message["routing_key"])}, "
            + $"{message["payload_bytes"]} bytes"
            + ((bool?)message["redelivered"] == true ? ", redelivered" : "")
            + ($"{message["payload_encoding"]}" is "base64" ? ", Base64" : ""),
        .. (message["properties"] as JsonObject ?? []).Select(static property => $"  {property.Key}: {Cell(property.Value)}"),
        .. $"{message["payload"]}".Split('\n'), "",
    ]).DefaultIfEmpty("The queue has no ready messages."));

    public void Replay(JsonObject report) => Lines(report,
    [
        $"Replayed {report["replayed"]} message(s).",
        .. Items(report["queues"]).Select(static queue => $"  {queue["messages"]} to {Cell(queue["name"])}"),
        .. Items(report["reasons"]).Select(static one => $"{one["messages"]} message(s) stay in the queue: {Cell(one["reason"])}."),
    ]);

    public void Import(JsonObject report) => Lines(report,
    [
        $"{((bool?)report["dry_run"] == true ? "Would import" : "Imported")} "
            + $"{string.Join(", ", (report["imported"] as JsonObject ?? []).Select(static one => $"{one.Key}: {one.Value}"))}. "
            + $"Unchanged: {report["unchanged"]}.",
        .. Items(report["skipped"]).GroupBy(static one => $"Skipped {Cell(one["kind"])}: {Cell(one["reason"])}")
            .SelectMany(static same => same
                .Select(static one => one["vhost"] is { } host ? $"  {Cell(one["name"])} (vhost {Cell(host)})" : $"  {Cell(one["name"])}")
                .Prepend(same.Key)),
    ]);
}
