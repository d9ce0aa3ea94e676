namespace ActorBroker.FaultHarness;

/// <summary>Loads the console's overview, for which a node queries its peers, and produces a record through the console.</summary>
internal sealed class ConsoleWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "console")
{
    protected override Promise Promise => new() { Order = Order.Acknowledged };

    protected override Task SendAsync(int node, CancellationToken stop) => SendEachAsync(node, id => ProduceAsync(node, id), stop);

    private async Task ProduceAsync(int node, string id)
    {
        var client = Cluster.ClientOf(node);
        await client.GetAsync("/api/v1/overview");
        await client.SendAsync(HttpMethod.Post, $"/api/v1/topics/{Name}/messages", new { partition = node - 1, value = id });
    }
}
