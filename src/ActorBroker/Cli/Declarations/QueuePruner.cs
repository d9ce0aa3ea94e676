using System.Text.Json.Nodes;
using ActorBroker.Cli.Queues;

namespace ActorBroker.Cli.Declarations;

/// <summary>Plans the deletion of the queue service's undeclared objects. It keeps what a remaining object needs.</summary>
internal sealed class QueuePruner(ManagementClient client, DeclaredCluster declared, QueueSnapshot current, ApplyPlan plan)
{
    private const string IsTemporary = "it deletes itself when its clients are gone";

    private readonly Dictionary<(RoutingKind Kind, string Host, string Name), string> reasons = [];

    public void Plan(IEnumerable<(string Host, string Name)> protectedQueues)
    {
        foreach (var (host, name) in protectedQueues)
        {
            reasons[(RoutingKind.Queue, host, name)] = "it is protected against deletion";
        }

        var wanted = declared.Routing.Values.SelectMany(static entries => entries).ToDictionary(static one => one.Identity);
        var temporary = current.Routing.Where(one => DeletesItself(one) && !wanted.ContainsKey(one.Identity))
            .Select(static one => one.Identity).ToHashSet();
        foreach (var entry in current.Routing.Where(one => temporary.Contains(one.Identity) || temporary.Overlaps(one.Ends.Skip(1))))
        {
            reasons[entry.Identity] = IsTemporary;
        }

        wanted.Values.ToList().ForEach(Keep);
        KeepDeadLetterRoutes([.. wanted.Values, .. current.Routing.Where(one => !declared.Routing.ContainsKey(one.Kind))]);
        foreach (var kind in Enumerable.Reverse(RoutingKind.All))
        {
            foreach (var entry in current.Routing.Where(one => one.Kind == kind && !wanted.ContainsKey(one.Identity)))
            {
                Prune(entry);
            }

            if (kind == RoutingKind.Binding)
            {
                PruneEntities();
            }
        }
    }

    private static JsonObject SettingsOf(RoutingEntry entry) =>
        (entry.Values["arguments"] ?? entry.Values["definition"]) as JsonObject ?? [];

    private static bool DeletesItself(RoutingEntry entry) => entry["auto_delete"] == "true" || SettingsOf(entry).ContainsKey("x-expires");

    /// <summary>Keeps the queues that dead letters reach, unless the file declares the bindings of their exchange.</summary>
    private void KeepDeadLetterRoutes(IEnumerable<RoutingEntry> remaining)
    {
        var declaredSources = declared.Routing.GetValueOrDefault(RoutingKind.Binding, []).Select(static one => one.Ends[0]).ToHashSet();
        var bindings = current.Routing.Where(static one => one.Kind == RoutingKind.Binding).ToLookup(static one => one.Ends[0]);
        HashSet<(RoutingKind, string, string)> visited = [];
        foreach (var entry in remaining.Where(static one => one.Kind != RoutingKind.Binding))
        {
            var (settings, reason) = (SettingsOf(entry), $"the dead letters of {entry.Kind.Noun} {entry.Name} need it");
            var exchange = (settings["x-dead-letter-exchange"] ?? settings["dead-letter-exchange"])?.ToString();
            if (exchange is null or "" && (settings["x-dead-letter-routing-key"] ?? settings["dead-letter-routing-key"]) is { } queue)
            {
                reasons.TryAdd((RoutingKind.Queue, entry.Host, $"{queue}"), reason);
            }

            Queue<(RoutingKind, string, string)> pending =
                new(exchange is null or "" ? [] : [(RoutingKind.Exchange, entry.Host, exchange)]);
            while (pending.TryDequeue(out var needed))
            {
                reasons.TryAdd(needed, reason);
                foreach (var binding in visited.Add(needed) && !declaredSources.Contains(needed) ? bindings[needed] : [])
                {
                    reasons.TryAdd(binding.Identity, reason);
                    pending.Enqueue(binding.Ends[1]);
                }
            }
        }
    }

    private void Prune(RoutingEntry entry)
    {
        if (!declared.Routing.ContainsKey(entry.Kind) || entry.Identity == (RoutingKind.VirtualHost, "/", "/"))
        {
            // Bindings that the file does not manage go with their queue or exchange.
            KeepHostOf(entry);
        }
        else if (!TryDelete(entry.Identity, entry.Kind.Noun, entry.Title, entry.ApiPath))
        {
            Keep(entry);
        }
    }

    private void PruneEntities()
    {
        List<DeclaredEntity> wanted = [.. declared.Entities ?? current.Entities, .. declared.EventGrid ?? current.EventGrid];
        var undeclared = current.Entities.Concat(current.EventGrid)
            .ExceptBy(wanted.Select(static one => one.QueueName), static one => one.QueueName)
            .ToDictionary(static one => (RoutingKind.Queue, "/", one.QueueName));
        foreach (var (identity, _) in undeclared.Where(static one => one.Value.Find("AutoDeleteOnIdle") is not null))
        {
            reasons[identity] = IsTemporary;
        }

        Queue<DeclaredEntity> remaining = new([.. wanted, .. from one in undeclared where reasons.ContainsKey(one.Key) select one.Value]);
        while (remaining.TryDequeue(out var entity))
        {
            foreach (var identity in entity.Dependencies.Select(static name => (RoutingKind.Queue, "/", name)))
            {
                if (reasons.TryAdd(identity, $"entity {entity.Path} needs it") && undeclared.TryGetValue(identity, out var needed))
                {
                    remaining.Enqueue(needed);
                }
            }
        }

        // Subscriptions go before their topics.
        foreach (var (identity, entity) in undeclared.OrderBy(static one => one.Value.Values["subscription"] is null))
        {
            TryDelete(identity, EntityPlanner.Kind, entity.Path, ManagementClient.PathOf("queues", "/", entity.QueueName));
        }
    }

    private bool TryDelete((RoutingKind, string, string) identity, string noun, string title, string path)
    {
        if (reasons.TryGetValue(identity, out var reason))
        {
            plan.Warnings.Add($"{noun} {title} is not declared, but is kept because {reason}.");
            return false;
        }

        plan.Add(new(PlannedAction.Delete, noun, title, token => client.SendAsync(HttpMethod.Delete, path, null, token)));
        return true;
    }

    private void Keep(RoutingEntry entry)
    {
        KeepHostOf(entry);
        var exchanges = from setting in SettingsOf(entry)
                        where setting.Key is "x-dead-letter-exchange" or "dead-letter-exchange" or "alternate-exchange"
                        select (RoutingKind.Exchange, entry.Host, $"{setting.Value}");
        foreach (var needed in exchanges.Concat(entry.Ends))
        {
            reasons.TryAdd(needed, $"{entry.Kind.Noun} {entry.Name} needs it");
        }
    }

    private void KeepHostOf(RoutingEntry entry) =>
        reasons.TryAdd((RoutingKind.VirtualHost, entry.Host, entry.Host), $"it contains {entry.Kind.Noun} {entry.Name}");
}
