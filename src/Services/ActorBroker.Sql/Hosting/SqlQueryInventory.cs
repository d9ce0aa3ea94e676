using ActorBroker.Model.Inventories;
using ActorBroker.Sql.Commands;
using static ActorBroker.Model.Inventories.InventoryUse;

namespace ActorBroker.Sql.Hosting;

/// <summary>Lists the persistent queries.</summary>
internal static class SqlQueryInventory
{
    /// <param name="prefix">The start of the queries' application ids.</param>
    public static IEnumerable<InventoryObject> Of(SqlLogState state, string prefix) =>
        from query in state.Catalog.Queries.Values
        select new InventoryObject(InventoryObject.Query, query.Id,
        [
            new(Owns, InventoryResourceType.Group, prefix + query.Id),
            new(Owns, InventoryResourceType.TransactionalId, $"{prefix}{query.Id}-", InventoryMatch.Prefix),
            .. InventoryResource.Topics(Owns, state.Deployments[query.Id].InternalTopics).Select(static one => one with { IsState = true }),
            .. InventoryResource.Topics(Reads, query.Plan.Sources.Select(static source => source.Topic)),
            .. InventoryResource.Topics(Writes, query.Plan.Sink is { } sink ? [sink.Topic] : []),
        ]);
}
