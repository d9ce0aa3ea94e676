using System.Collections.Concurrent;

namespace ActorBroker.Upgrade.Drills;

/// <summary>
/// The load on one protocol or service: a sender and a receiver for each node, which reconnect after any error. They never fail
/// over to another node, because that would hide a node that cannot serve. Kafka clients use a partition for each node instead.
/// </summary>
internal abstract class Workload(DrillCluster cluster, string name)
{
    /// <summary>The time after which a client abandons a request. The request may still take effect.</summary>
    protected static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The delay between a client's requests, and before it reconnects.</summary>
    protected static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(400);

    private readonly ConcurrentQueue<string> errors = new();
    private int audited;

    /// <summary>Gets the name of the workload, and of its topic or queue.</summary>
    public string Name => name;

    public Ledger Ledger { get; } = new();

    /// <summary>Gets whether a repeated delivery is an error.</summary>
    public virtual bool IsExactlyOnce => false;

    /// <summary>Gets whether its clients are Kafka clients, which must all continue while a node is unavailable.</summary>
    public virtual bool FollowsLeaders => false;

    /// <summary>Gets whether its receivers read everything on each poll, instead of continuing from a position.</summary>
    public virtual bool Rereads => false;

    /// <summary>Gets the clients' errors, which are expected during a fault.</summary>
    public IEnumerable<string> Errors => errors;

    /// <summary>Gets the number of messages that the audit has read so far.</summary>
    public int Audited => Volatile.Read(ref audited);

    protected DrillCluster Cluster => cluster;

    public abstract Task CreateAsync();

    /// <summary>Runs the clients until the token is canceled.</summary>
    public virtual Task RunAsync(CancellationToken stop) => Task.WhenAll(cluster.Nodes.Ids.SelectMany(node => new[]
    {
        SuperviseAsync($"sender {node}", () => SendAsync(node, stop), stop),
        SuperviseAsync($"receiver {node}", () => ReceiveAsync(node, stop), stop),
    }));

    /// <summary>Reads all messages again. Returns null if the cluster does not retain delivered messages.</summary>
    public virtual Task<IEnumerable<string>?> ReadStoredAsync() => Task.FromResult<IEnumerable<string>?>(null);

    /// <summary>Returns the messages for which the service has lost state that deliveries do not show, such as an aggregate.</summary>
    public virtual Task<List<string>> FindLostStateAsync() => Task.FromResult<List<string>>([]);

    protected void OnAudited() => Interlocked.Increment(ref audited);

    /// <summary>Connects, and calls <see cref="SendEachAsync"/>.</summary>
    protected abstract Task SendAsync(int node, CancellationToken stop);

    /// <summary>Connects, and reports each delivery to the ledger. It is called again when it returns or fails.</summary>
    protected abstract Task ReceiveAsync(int node, CancellationToken stop);

    /// <param name="send">Sends the message with an id, and completes when the cluster has acknowledged it.</param>
    protected async Task SendEachAsync(int node, Func<string, Task> send, CancellationToken stop)
    {
        while (true)
        {
            await SendOneAsync(Ledger.Send(node)).WaitAsync(RequestTimeout, stop);
            await Task.Delay(Interval, stop);
        }

        // An acknowledgement that arrives after the timeout counts too.
        async Task SendOneAsync(string id)
        {
            await send(id);
            Ledger.Acknowledge(id);
        }
    }

    protected async Task SuperviseAsync(string client, Func<Task> run, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await Task.Run(run, stop);
            }
            catch (Exception error)
            {
                var reason = error.GetBaseException().Message.ReplaceLineEndings(" ");
                errors.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {name} {client}: {error.GetType().Name}: {reason}");
            }

            await Task.Delay(Interval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
