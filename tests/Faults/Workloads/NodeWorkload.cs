namespace ActorBroker.FaultHarness;

/// <summary>
/// A sender and a receiver for each node, which reconnect after any error. They never fail over to another node, because that would
/// hide a node that cannot serve. Kafka clients use a partition for each node instead. A lane is a node's id.
/// </summary>
internal abstract class NodeWorkload(ProcessCluster cluster, string name) : Workload(name)
{
    /// <summary>The time after which a client abandons a request. The request may still take effect.</summary>
    protected static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The delay between a client's requests, and before it reconnects.</summary>
    protected static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);

    /// <summary>Gets whether its clients are Kafka clients, which must all continue while a node is unavailable.</summary>
    public virtual bool FollowsLeaders => false;

    protected ProcessCluster Cluster => cluster;

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => FollowsLeaders ? cluster.Nodes.Ids : available;

    public override Task RunAsync(CancellationToken stop) => Task.WhenAll(cluster.Nodes.Ids.SelectMany(node => new[]
    {
        SuperviseAsync($"sender {node}", () => SendAsync(node, stop), Interval, stop),
        SuperviseAsync($"receiver {node}", () => ReceiveAsync(node, stop), Interval, stop),
    }));

    /// <summary>Connects, and calls <see cref="SendEachAsync"/>.</summary>
    protected abstract Task SendAsync(int node, CancellationToken stop);

    /// <summary>Connects, and records each delivery in the history. It is called again when it returns or fails.</summary>
    protected abstract Task ReceiveAsync(int node, CancellationToken stop);

    /// <param name="send">Sends the message with an id, and completes when the cluster has acknowledged it.</param>
    protected async Task SendEachAsync(int node, Func<string, Task> send, CancellationToken stop)
    {
        while (true)
        {
            await SendOneAsync(History.Send(node)).WaitAsync(RequestTimeout, stop);
            await Task.Delay(Interval, stop);
        }

        // An acknowledgement that arrives after the timeout counts too.
        async Task SendOneAsync(string id)
        {
            await send(id);
            History.Acknowledge(id);
        }
    }
}
