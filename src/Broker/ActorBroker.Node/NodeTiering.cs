using System.Runtime.CompilerServices;
using ActorBroker.Metadata;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering;
using ActorBroker.Tiering.Hosting;
using ActorBroker.Tiering.Metrics;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Node;

/// <summary>Connects tiered storage to a broker. Its assembly is loaded only if there is a store or a remote segment.</summary>
internal sealed class NodeTiering : IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly NodeParts node;
    private readonly NodeEnvironment environment;
    private IAsyncDisposable? host;
    private bool isDisposed;
    private bool isStarted;

    public NodeTiering(NodeParts node, NodeEnvironment environment)
    {
        (this.node, this.environment) = (node, environment);
        if (HasStore)
        {
            CreateHost();
        }
    }

    private bool HasStore => node.Start.Options.Tiering.IsEnabled;

    /// <summary>Starts the background tasks. A broker without a store needs them too, for the retention of tiered partitions.</summary>
    public void Start()
    {
        if (HasStore)
        {
            StartHost();
            return;
        }

        node.Broker.Cluster.Follow(() =>
        {
            if (node.Broker.Cluster.Image.RemoteSegmentCount > 0 && !Interlocked.Exchange(ref isStarted, true))
            {
                ThreadPool.QueueUserWorkItem(_ => StartHost());
            }
        });
    }

    public ValueTask DisposeAsync()
    {
        lock (gate)
        {
            isDisposed = true;
            return host?.DisposeAsync() ?? ValueTask.CompletedTask;
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void StartHost()
    {
        lock (gate)
        {
            if (isDisposed)
            {
                return;
            }

            if (host is null)
            {
                CreateHost();
            }

            ((TieringHost)host!).Start();
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void CreateHost()
    {
        var (start, broker, options) = (node.Start, node.Broker, node.Start.Options.Tiering);
        var created = new TieringHost(new TieringContext(
            () => broker.Live.Current,
            () => (IObjectStore?)environment.RemoteStore ?? ObjectStores.Open(options.Store!, options.S3, options.Azure),
            start.Meters.Create(TieringMetrics.MeterName), start.Clocks, environment.Loggers.CreateLogger("ActorBroker.Tiering"))
        {
            Cluster = broker.Cluster,
            Partitions = broker.Partitions,
            Controller = async command => (await broker.AskController<ControllerReply>(command).ConfigureAwait(false)).Reply,
        });
        (host, broker.RemoteStore) = (created, HasStore ? created.Admin : null);
    }
}
