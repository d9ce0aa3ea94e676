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

    /// <summary>Adds a column for dead letters if there are Service Bus entities, and shows their kinds as their types.</summary>
    public void Queues(JsonArray queues)
    {
        var entities = asJson ? [] : Items(queues).Where(static queue => queue["service_bus"] is not null).ToList();
        foreach (var queue in entities)
        {
            var (kind, counts) = (queue["service_bus"]!["kind"], queue["service_bus"]!["counts"]);
            queue["type"] = $"{(queue["service_bus"]!["event_grid"] is null ? "service-bus" : "event-grid")}-{kind}";
            queue["dead"] = (long?)counts?["dead_letters"] + (long?)counts?["transfer_dead_letters"];
            queue["retrying"] = queue["service_bus"]!["event_grid"] is null ? null : (long?)counts?["scheduled"];
        }

        Table(queues,
        [
            ("VHOST", "vhost"), ("NAME", "name"), ("TYPE", "type"), ("DURABLE", "durable"), ("STATE", "state"),
            ("#READY", "messages_ready"), ("#UNACKED", "messages_unacknowledged"), .. entities is [] ? [] : new[] { ("#DEAD", "dead") },
            .. entities.Exists(static queue => queue["retrying"] is not null) ? new[] { ("#RETRYING", "retrying") } : [],
            ("#CONSUMERS", "consumers"), ("POLICY", "policy"),
        ]);
    }

    public void Bindings(JsonNode list) => Table(list, BindingColumns);

    /// <param name="queue">The queue, with its bindings in <c>bindings</c>.</param>
    public void Describe(JsonObject queue)
    {
        var lifetime = (bool?)queue["exclusive"] == true ? "exclusive" : (bool?)queue["durable"] == true ? "durable" : "transient";
        var (counters, entity) = (queue["message_stats"], queue["service_bus"]);
        (string Name, string? Value)[] facts =
        [
            ("Type", entity is not null
                ? $"{(entity["event_grid"] is null ? "Service Bus" : "Event Grid")} {entity["kind"]} {entity["path"]}"
                : $"{queue["type"]}, {lifetime}{((bool?)queue["auto_delete"] == true ? ", auto-delete" : "")}"),
            ("State", queue["node"] is { } node ? $"{queue["state"]} on {node}" : $"{queue["state"]}"),
            ("Deliveries", (bool?)queue["paused"] == true ? "paused" : null),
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
            ("Arguments", entity is null ? Cell(queue["arguments"]) : null),
            .. entity is null ? [] : FactsOf(entity),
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
        .. (message["service_bus"] as JsonObject ?? []).Concat(message["properties"] as JsonObject ?? [])
            .Select(static property => $"  {property.Key}: {Cell(property.Value)}"),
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

    /// <summary>Prints the import of an emulator's file.</summary>
    public void Entities(JsonObject report) => Lines(report,
    [
        .. Items(report["entities"]).Select(static one => $"{one["result"],-10} {one["kind"]} {Cell(one["name"])}"
            + (one["url"] is { } url ? $" at {Cell(url)}" : "") + (one["detail"] is { } detail ? $": {Cell(detail)}" : "")
            + (one["warning"] is { } warning ? $" ({Cell(warning)})" : "")),
        .. Items(report["entities"]).Any(static one => $"{one["url"]}" is ['/', ..])
            ? ["This node has no port for publishers. Set event-grid.listener or event-grid.tls-listener."]
            : (string[])[],
        .. report["unused"] is JsonArray { Count: > 0 } unused ? [$"Not used: {string.Join(", ", unused.Select(Cell))}."] : (string[])[],
        $"{((bool?)report["dry_run"] == true ? "Dry run, so nothing was changed. " : "")}Created: {report["created"]}, "
            + $"updated: {report["updated"]}, unchanged: {report["unchanged"]}, rejected: {report["rejected"]}.",
    ]);

    private static IEnumerable<(string Name, string? Value)> FactsOf(JsonNode entity) =>
    [
        ("Dead letters", entity["counts"] is { } counts
            ? $"{counts["dead_letters"]}, and {counts["transfer_dead_letters"]} from transfers"
            : null),
        ("Scheduled", entity["counts"]?["scheduled"]?.ToString()),
        ("Deferred", entity["counts"]?["deferred"]?.ToString()),
        ("Sessions", $"{entity["settings"]?["RequiresSession"]}" is "true" ? entity["counts"]?["sessions"]?.ToString() : null),
        .. (entity["settings"] as JsonObject ?? []).Select(static setting => ("Setting", $"{setting.Key} = {Cell(setting.Value)}")),
        .. Items(entity["rules"]).Select(static rule =>
            ("Rule", $"{Cell(rule["name"])}: {Cell(rule["filter"])}{(rule["action"] is { } action ? $", then {Cell(action)}" : "")}")),
        .. (entity["destinations"] as JsonArray ?? []).Select(static name => ("Passes to", Cell(name))),
    ];
}
