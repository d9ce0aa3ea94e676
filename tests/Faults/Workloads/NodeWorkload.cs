using System.Collections.Concurrent;
using System.Globalization;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A sender and a receiver for each node, which reconnect after any error. They never fail over to another node,
/// because that would hide a node that cannot serve. Kafka clients use a partition for each node instead. A lane is a
/// node's id.
/// </summary>
internal abstract class NodeWorkload(ProcessCluster cluster, string name) : Workload(name)
{
    /// <summary>Added to a node's id, the lane of its receiver. See <see cref="TracksReceivers"/>.</summary>
    protected const int ReceiverLane = 100;

    /// <summary>The time after which a client abandons a request. The request may still take effect.</summary>
    protected static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The default delay between a client's requests, and the minimum delay before it reconnects.</summary>
    protected static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);

    private readonly CancellationTokenSource sending = new();

    /// <summary>
    /// The messages whose senders have not waited for an acknowledgement, so that later ones may overtake them.
    /// </summary>
    private readonly ConcurrentDictionary<string, bool> abandoned = [];

    private Task senders = Task.CompletedTask;

    /// <summary>
    /// Gets whether its clients are Kafka clients, which must all continue while a node is unavailable.
    /// </summary>
    public virtual bool FollowsLeaders => false;

    /// <summary>Gets or sets the delay between a sender's requests.</summary>
    public TimeSpan Pace { get; set; } = Interval;

    /// <summary>Gets or sets the time after which a client closes its connection and opens another.</summary>
    public TimeSpan MaxConnectionAge { get; set; } = Timeout.InfiniteTimeSpan;

    protected ProcessCluster Cluster => cluster;

    /// <summary>
    /// Gets whether each of the competing receivers must make progress, which it reports with <see cref="OnHandled"/>.
    /// </summary>
    protected virtual bool TracksReceivers => false;

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) =>
        FollowsLeaders ? cluster.Nodes.Ids : available.Concat(TracksReceivers ? available.Select(static node => ReceiverLane + node) : []);

    public override Task RunAsync(CancellationToken stop)
    {
        stop.Register(sending.Cancel);
        senders = RunClientsAsync("sender", SendAsync, sending.Token);
        return Task.WhenAll(senders, RunClientsAsync("receiver", ReceiveAsync, stop));
    }

    /// <summary>Returns the number in a message's id, which grows within a lane.</summary>
    protected static int NumberOf(string id) => int.Parse(id.AsSpan(id.LastIndexOf('-') + 1), CultureInfo.InvariantCulture);

    /// <summary>Connects, and calls <see cref="SendEachAsync"/>.</summary>
    protected abstract Task SendAsync(int node, CancellationToken stop);

    /// <summary>
    /// Connects, and records each delivery in the history. It is called again when it returns or fails.
    /// </summary>
    protected abstract Task ReceiveAsync(int node, CancellationToken stop);

    /// <summary>
    /// Returns whether an error would make an application give up. An outage must not cause such an error.
    /// </summary>
    protected virtual bool IsPermanent(Exception error) => false;

    protected void OnHandled(int node, string id) => History.Advance(ReceiverLane + node, id);

    /// <summary>Stops the senders, so that an audit can check a final state.</summary>
    protected async Task StopSendersAsync()
    {
        await sending.CancelAsync();
        await senders;
    }

    /// <param name="send">Sends the message with an id, and completes when the cluster has acknowledged it.</param>
    protected Task SendEachAsync(int node, Func<string, Task> send, CancellationToken stop) =>
        SendBatchesAsync(node, 1, ids => send(ids[0]), stop);

    protected async Task SendBatchesAsync(int node, int size, Func<string[], Task> send, CancellationToken stop)
    {
        while (true)
        {
            string[] ids = [.. Enumerable.Range(0, size).Select(_ => History.Send(node))];
            try
            {
                await SendBatchAsync(ids).WaitAsync(RequestTimeout, stop);
            }
            catch
            {
                Array.ForEach(ids, id => abandoned[id] = true);
                throw;
            }

            await Task.Delay(Pace, stop);
        }

        // An acknowledgement that arrives after the timeout counts too.
        async Task SendBatchAsync(string[] ids)
        {
            await send(ids);
            Array.ForEach(ids, id => History.Acknowledge(id));
        }
    }

    /// <summary>
    /// Returns a check for one consumer of a queue, which takes a delivery's id and redelivery flag. Competing
    /// consumers have no common order, but each must get the first deliveries of a sender's messages in order.
    /// </summary>
    protected Action<string, bool> CreateOrderCheck()
    {
        Dictionary<string, int> latest = [];
        return (id, isFlagged) =>
        {
            if (!isFlagged && !abandoned.ContainsKey(id))
            {
                var sender = id.Split('-')[0];
                var previous = latest.GetValueOrDefault(sender);
                History.Expect(NumberOf(id) >= previous, $"a consumer got {id} after {sender}-{previous}");
                latest[sender] = NumberOf(id);
            }
        };
    }

    private Task RunClientsAsync(string role, Func<int, CancellationToken, Task> run, CancellationToken stop)
    {
        var backoff = Pace > Interval ? Pace : Interval;
        return Task.WhenAll(cluster.Nodes.Ids.Select(node => SuperviseAsync($"{role} {node}", () => RunOnceAsync(node), backoff, stop)));

        async Task RunOnceAsync(int node)
        {
            using var connection = CancellationTokenSource.CreateLinkedTokenSource(stop);
            connection.CancelAfter(MaxConnectionAge);
            try
            {
                await run(node, connection.Token);
            }
            catch (Exception error) when (IsPermanent(error))
            {
                History.Report($"{role} {node} got a permanent error: {error.Message.Split('\n')[0]}");
                throw;
            }
        }
    }
}
