using ActorBroker.Client;
using ActorBroker.Model.Figures;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Flow;

/// <summary>The recent writers and readers that a user may see. A client is listed for each node that it uses.</summary>
/// <param name="Omissions">A sentence for each reason why clients may be missing.</param>
internal sealed record RecentClients(IReadOnlyList<TopicClientFigures> Clients, IReadOnlyList<string> Omissions)
{
    /// <summary>Queries all nodes. As on the Clients page, the clients of other principals require Describe on the cluster.</summary>
    /// <param name="topic">Null for all topics. The caller must drop those that the user may not describe.</param>
    public static async Task<RecentClients> ReadAsync(ConsoleRequest request, string? topic)
    {
        var node = request.Services.Node;
        var answers = await node.AskNodesAsync(new NodeQuestion { TopicClients = new(topic) }).ConfigureAwait(false);
        var reports = answers.Where(static answer => answer.TopicClients is not null)
            .ToDictionary(static answer => answer.Node, static answer => answer.TopicClients!);
        var seesAll = request.MayDescribe(AclResourceType.Cluster, "");
        var clients =
            from client in reports.Values.SelectMany(static report => report.Clients)
            where seesAll || client.Principal == (request.User.Principal ?? Caller.Anonymous)
            select client;

        List<string> omissions = seesAll ? [] : ["Only your own clients are shown. Other clients require Describe on the cluster."];
        var brokers = node.Nodes.Where(static known => known is { IsAlive: true, Epoch: >= 0 }).Select(static known => known.Id);
        if (brokers.Except(reports.Keys).ToList() is [_, ..] missing)
        {
            omissions.Add(
                $"The clients of node {string.Join(", ", missing)} are missing. It did not respond, or its "
                + "console.max-topic-clients is disabled.");
        }

        if (reports.Values.Any(static report => !report.IsComplete))
        {
            omissions.Add("Some clients may be missing, because a node has reached console.max-topic-clients.");
        }

        return new([.. clients], omissions);
    }
}
