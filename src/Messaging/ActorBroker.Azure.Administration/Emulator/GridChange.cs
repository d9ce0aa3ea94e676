using System.Text.Json.Nodes;
using ActorBroker.Azure.Administration.Deliveries;
using ActorBroker.Azure.Hubs;
using ActorBroker.Model.Security;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Emulator;

/// <summary>Fits a declared topic or subscription of Event Grid to the one that exists. A declaration replaces all settings.</summary>
/// <param name="wanted">With its secrets in the clear, or masked.</param>
internal sealed class GridChange(BusEntity wanted, ServiceContext context)
{
    private GridSettings Grid => wanted.Grid!;

    /// <summary>Returns the names of the fields that differ.</summary>
    public static List<string> Compare(BusEntity before, BusEntity after)
    {
        var (old, changed) = (GridDeclarations.Write(before), GridDeclarations.Write(after));
        var hasSameHeaders = HeadersOf(before).SequenceEqual(HeadersOf(after));
        return
        [
            .. old.Concat(changed).Select(static field => field.Key).Distinct().Where(name => !JsonNode.DeepEquals(old[name], changed[name])
                || (name == "endpoint" && before.Grid!.Query != after.Grid!.Query) || (name == "properties" && !hasSameHeaders)),
        ];

        static IEnumerable<Secret?> HeadersOf(BusEntity entity) => (entity.Grid!.Properties ?? []).Select(static one => one.Secret);
    }

    /// <summary>Returns the entity to store, with its secrets encrypted.</summary>
    /// <exception cref="QueueException">The subscription does not fit its topic, or a masked secret has no value.</exception>
    public BusEntity Apply(BusEntity? current, TopologyState state)
    {
        Check(state);

        // A secret must not follow its subscription to another server.
        var same = current?.Grid is { } known && (known.Destination, known.Target) == (Grid.Destination, Grid.Target) ? known : null;
        var clear = same?.MapSecrets((value, purpose) => context.Node.Keys.TryDecrypt(value, purpose) ?? value);
        var encrypted = Grid.MapSecrets(context.Node.Keys.Encrypt);
        var grid = encrypted with
        {
            Query = Choose("endpoint", Grid.Query, encrypted.Query, clear?.Query, same?.Query),
            Properties = Grid.Properties?.Zip(encrypted.Properties!, (given, stored) => stored with
            {
                Secret = Choose(given.Name, given.Secret, stored.Secret, HeaderOf(clear, given.Name), HeaderOf(same, given.Name)),
            }).ToList(),
        };
        grid = grid with { IsValidated = same is { IsValidated: true } && same.Query == grid.Query };
        return wanted with { Path = current?.Path ?? wanted.Path, Grid = grid, Rules = current?.Rules ?? wanted.Rules };
    }

    /// <summary>Returns what the user should know although the declaration is valid; null for nothing.</summary>
    public string? FindWarning(TopologyState state) => Grid.Destination switch
    {
        GridDestination.ServiceBus when state.FindEntity(Grid.Target) is null =>
            $"the queue or topic '{Grid.Target}' does not exist yet. Events are retried until it does",
        GridDestination.EventHub when Hub.Resolve(context, Grid.Target) is null =>
            $"the event hub '{Grid.Target}' does not exist yet. Events are retried until it does",
        _ => null,
    };

    private static Secret? HeaderOf(GridSettings? grid, string name) => grid?.Properties?.FirstOrDefault(one => one.Name == name)?.Secret;

    /// <summary>An unchanged secret keeps its stored form, because each encryption has another result.</summary>
    private static Secret? Choose(string field, Secret? given, Secret? encrypted, Secret? present, Secret? stored) =>
        given?.Value != GridDeclarations.Mask ? given == present ? stored : encrypted
        : stored ?? throw QueueException.Invalid(
            $"The value of '{field}' has {GridDeclarations.Mask}, which only keeps a secret of the same URL. Put the secret in its place.");

    private void Check(TopologyState state)
    {
        var isPulled = wanted.Kind == BusKind.Subscription && Grid.Destination == GridDestination.Pull;
        var input = wanted.TopicPath is { } topic ? state.FindEntity(topic)?.Bus?.Grid?.Schema : Grid.Schema;
        var output = isPulled ? GridSchema.CloudEvents : Grid.Schema;
        var problem = (input, output) switch
        {
            _ when MessageDestination.IsLoop(Grid, state) => "its destination belongs to Event Grid itself",
            _ when isPulled && Grid.Schema is not (null or GridSchema.CloudEvents) => "pull delivery has only CloudEvents",
            (_, null) or (GridSchema.EventGridSchema or null, not GridSchema.CustomEventSchema) => null,
            _ when input == output => null,
            _ => $"its topic's events cannot be converted to {OutgoingEvent.NameOf(output.Value)}. Change the topic's inputSchema",
        };
        if (problem is not null)
        {
            throw QueueException.Invalid($"Invalid {wanted.Description}: {problem}.");
        }
    }
}
