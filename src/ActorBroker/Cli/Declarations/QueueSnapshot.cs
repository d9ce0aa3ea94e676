using System.Text.Json.Nodes;
using ActorBroker.Cli.Queues;

namespace ActorBroker.Cli.Declarations;

/// <summary>The objects of the queue service that a file can declare. Those of one client's connection are left out.</summary>
/// <param name="OmittedKeys">The number of shared access keys that entities have.</param>
internal sealed record QueueSnapshot(List<RoutingEntry> Routing, List<DeclaredEntity> Entities, int OmittedKeys)
{
    public required List<DeclaredEntity> EventGrid { get; init; }

    public static async Task<QueueSnapshot> ReadAsync(ManagementClient client, CancellationToken cancellation)
    {
        var definitions = await client.GetAsync<JsonObject>("definitions", cancellation);
        var bus = await client.GetAsync<JsonObject>("service-bus", cancellation);
        var entities = bus["entities"]!.AsArray().Select(static entry => new DeclaredEntity(0, entry!.DeepClone().AsObject())).ToList();
        var routing = RoutingKind.All.Except([RoutingKind.Binding]).SelectMany(kind => definitions[kind.Key]!.AsArray().Select(kind.Read))
            .Where(static one => !(one.Kind == RoutingKind.Queue && one.Name.StartsWith("amq.", StringComparison.Ordinal))).ToList();

        // The definitions lack the bindings to entities, and the keys by which bindings are deleted.
        var known = routing.Select(static one => one.Identity)
            .Concat(entities.Select(static one => (RoutingKind.Queue, "/", one.QueueName))).ToHashSet();
        routing.AddRange((await client.GetAsync<JsonArray>("bindings", cancellation)).Select(RoutingKind.Binding.Read)
            .Where(one => one["source"] is not "" && (one.Ends[1].Kind == RoutingKind.Exchange || known.Contains(one.Ends[1])))
            .OrderBy(static one => one.Host, StringComparer.Ordinal).ThenBy(static one => one.Name, StringComparer.Ordinal)
            .DistinctBy(static one => one.Identity));
        return new(routing, entities, (int)bus["omitted_keys"]!)
        {
            // A node of release 1.0.0 does not have this list.
            EventGrid =
                [.. from entry in bus["event_grid"] as JsonArray ?? [] select new DeclaredGridEntity(0, entry.DeepClone().AsObject())],
        };
    }
}
