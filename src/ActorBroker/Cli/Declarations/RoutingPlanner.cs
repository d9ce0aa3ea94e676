using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Queues;

namespace ActorBroker.Cli.Declarations;

/// <summary>Plans the new and changed objects of the queue service, and has a node validate them together.</summary>
internal sealed partial class RoutingPlanner(
    ManagementClient client, DeclaredCluster declared, ApplyPlan plan, CancellationToken cancellation)
{
    public async Task PlanAsync()
    {
        var current = await QueueSnapshot.ReadAsync(client, cancellation);
        var existing = current.Routing.ToDictionary(static one => one.Identity);
        List<RoutingEntry> changed = [];
        foreach (var kind in RoutingKind.All)
        {
            // An entity can forward to a queue, and a binding can lead to an entity.
            if (kind == RoutingKind.Binding && declared.Entities is [_, ..] entities)
            {
                var newQueues = changed.Where(static one => one.Kind == RoutingKind.Queue && one.Host == "/")
                    .Select(static one => one.Name.ToLowerInvariant());
                await new EntityPlanner(client, $"service-bus?reset={plan.Prunes}&", plan, cancellation)
                    .PlanAsync(entities, current.Entities, [.. newQueues]);
            }

            if (kind == RoutingKind.Binding && declared.EventGrid is [_, ..] grid)
            {
                await new EntityPlanner(client, "event-grid?", plan, cancellation).PlanAsync(grid, current.EventGrid, []);
            }

            foreach (var entry in declared.Routing.GetValueOrDefault(kind, []))
            {
                if (TryAdd(entry, existing.GetValueOrDefault(entry.Identity)))
                {
                    changed.Add(entry);
                }
            }
        }

        await ValidateAsync(changed);
        if (plan.Prunes)
        {
            var queues = await client.GetAsync<JsonArray>("queues", cancellation);
            new QueuePruner(client, declared, current, plan).Plan(
                from queue in queues
                where (bool?)queue!["deletion_protection"] == true
                select ($"{queue!["vhost"]}", $"{queue!["name"]}"));
        }
    }

    private static JsonObject FileOf(IEnumerable<RoutingEntry> entries) => new(
        entries.GroupBy(static one => one.Kind.Key, static one => one.Values.DeepClone())
            .Select(static section => KeyValuePair.Create<string, JsonNode?>(section.Key, new JsonArray([.. section]))));

    [GeneratedRegex(@"^(?<kind>[a-z]+)\[(?<index>[0-9]+)\]: (?<reason>.*)$", RegexOptions.Multiline)]
    private static partial Regex PlacedError();

    private bool TryAdd(RoutingEntry entry, RoutingEntry? current)
    {
        var fields = entry.DifferencesFrom(current);
        if (current is not null && fields is [])
        {
            return false;
        }

        var isImmutable = entry.Kind == RoutingKind.Queue || entry.Kind == RoutingKind.Exchange;
        var isImplicit = (entry.Kind == RoutingKind.Binding && entry["source"] is "")
            || (entry.Kind == RoutingKind.Exchange && (entry.Name is "" || entry.Name.StartsWith("amq.", StringComparison.Ordinal)));
        if (isImplicit || (current is not null && isImmutable))
        {
            Reject(entry, isImplicit ? "the broker defines it, or reserves its name. Remove the entry."
                : $"{fields[0].Name} is {fields[0].From}, and cannot become {fields[0].To}. Use a policy, or delete it first.");
            return false;
        }

        var action = current is null ? PlannedAction.Create : PlannedAction.Update;
        plan.Add(new(action, entry.Kind.Noun, entry.Title, token =>
            client.SendAsync(HttpMethod.Post, "definitions", FileOf([entry]), token))
        {
            Fields = fields,
        });
        return true;
    }

    private async Task ValidateAsync(List<RoutingEntry> changed)
    {
        // The node cannot check a binding to a topic or an entity that does not exist yet.
        var pending = plan.Changes.Where(static one => one is { Action: PlannedAction.Create, Kind: "topic" or EntityPlanner.Kind })
            .Select(static one => one.Kind == "topic" ? RoutingKind.KafkaExchangePrefix + one.Name : one.Name.ToLowerInvariant())
                .ToHashSet();
        if (changed.FindAll(entry => !Array.Exists(entry.Ends, end => pending.Contains(end.Name))) is not [_, ..] entries)
        {
            return;
        }

        var sections = entries.ToLookup(static one => one.Kind.Key);
        try
        {
            var report = await client.SendAsync(HttpMethod.Post, "definitions?dry_run=true", FileOf(entries), cancellation);
            foreach (var skipped in report.Json!["skipped"]!.AsArray())
            {
                var name = $"{skipped!["name"]}";
                var line = sections[$"{skipped["kind"]}"].FirstOrDefault(one => one.Name == name)?.Line ?? 0;
                plan.Errors.Add(new(line, $"{skipped["kind"]}: {name} cannot be applied as declared. {skipped["reason"]}"));
            }
        }
        catch (CommandException error) when (PlacedError().Matches(error.Message) is [_, ..] matches)
        {
            foreach (var groups in matches.Select(static match => match.Groups))
            {
                var index = int.Parse(groups["index"].Value, CultureInfo.InvariantCulture);
                Reject(sections[groups["kind"].Value].ElementAt(index), groups["reason"].Value);
            }
        }
    }

    private void Reject(RoutingEntry entry, string reason) =>
        plan.Errors.Add(new(entry.Line, $"{entry.Kind.Noun} {entry.Title}: {reason}"));
}
