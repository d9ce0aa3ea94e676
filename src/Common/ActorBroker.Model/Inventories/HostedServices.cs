namespace ActorBroker.Model.Inventories;

/// <summary>The services that run next to a node, for the parts of the broker that must not reference them.</summary>
/// <param name="Names">The services that are enabled on this node.</param>
/// <param name="ListAsync">
/// Returns the objects of an enabled service, such as its connectors: none while it is dormant, and null if it is unavailable.
/// </param>
internal sealed record HostedServices(
    IReadOnlyList<string> Names, Func<string, CancellationToken, Task<IReadOnlyList<InventoryObject>?>> ListAsync);
