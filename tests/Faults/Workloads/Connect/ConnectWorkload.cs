namespace ActorBroker.FaultHarness;

/// <summary>Source connectors that follow a growing file each. A sender first reads its connector's status from its node.</summary>
internal sealed class ConnectWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "connect")
{
    private readonly SecuredCluster secured = cluster;

    private readonly Lock gate = new();

    protected override Promise Promise => new() { IsStoredLater = true };

    public override async Task CreateAsync()
    {
        await base.CreateAsync();
        foreach (var node in Cluster.Nodes.Ids)
        {
            await File.WriteAllTextAsync(FileOf(node), "");
            await Cluster.Client.SendAsync(HttpMethod.Put, $"/connect/connectors/reader-{node}/config", new Dictionary<string, string>
            {
                ["connector.class"] = "FileStreamSource",
                ["file"] = FileOf(node),
                ["topic"] = Name,
                ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            });
        }
    }

    protected override Task SendAsync(int node, CancellationToken stop) => SendEachAsync(node, id => AppendAsync(node, id), stop);

    private async Task AppendAsync(int node, string id)
    {
        await Cluster.ClientOf(node).GetAsync($"/connect/connectors/reader-{node}/status");

        // An attempt that has timed out can overlap the next one.
        lock (gate)
        {
            File.AppendAllLines(FileOf(node), [id]);
        }
    }

    private string FileOf(int node) => Path.Combine(secured.Files, $"lines-{node}.txt");
}
