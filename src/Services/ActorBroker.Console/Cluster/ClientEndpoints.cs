using ActorBroker.Client;
using ActorBroker.Model.Figures;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>Clients that push their metrics (KIP-714), to whichever node.</summary>
internal static class ClientEndpoints
{
    public static void Map(RouteTable routes) => routes.Get(
        "/clients", "Lists clients and the metrics that they push (KIP-714).", static () => ClusterJson.Default.IReadOnlyListClientFigures, ListAsync);

    private static async Task<IReadOnlyList<ClientFigures>> ListAsync(ConsoleRequest request)
    {
        request.EnsureMayDescribe(AclResourceType.Cluster);
        var answers = await request.Services.Node.AskNodesAsync(new NodeQuestion { Clients = true }).ConfigureAwait(false);

        // A client that changed to another node may still be known to the last one.
        return [.. answers.SelectMany(static answer => answer.Clients ?? []).GroupBy(static client => client.InstanceId).Select(static client => client.MaxBy(static one => one.LastPushMs)!)
            .OrderBy(static client => client.ClientId, StringComparer.Ordinal).ThenBy(static client => client.InstanceId, StringComparer.Ordinal)];
    }
}
