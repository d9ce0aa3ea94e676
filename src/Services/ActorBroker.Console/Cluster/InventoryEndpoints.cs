using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>Serves the cluster's inventory.</summary>
internal static class InventoryEndpoints
{
    public static void Map(RouteTable routes) => routes.Get(
        "/inventory", "Lists services, connectors, queries, links and applications, with what each owns, reads and writes.",
        static () => ClusterJson.Default.Inventory,
        static request => ClusterInventory.ReadAsync(
            request.Services.Host ?? throw new ProblemException(501, "NOT_IMPLEMENTED", "Only the console of a node has an inventory."),
            request.Hosted.Caller, request.User.Admin, request.Cancellation));
}
