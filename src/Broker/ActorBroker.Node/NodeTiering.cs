using System.Runtime.CompilerServices;
using ActorBroker.Metadata;
using ActorBroker.Tiering;
using ActorBroker.Tiering.Hosting;
using ActorBroker.Tiering.Metrics;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Node;

/// <summary>Connects tiered storage to a broker. No method is inlined, so a node without a store never loads the assembly.</summary>
internal sealed class NodeTiering : IAsyncDisposable
{
    [MethodImpl(MethodImplOptions.NoInlining)]
    public NodeTiering(NodeParts node, NodeEnvironment environment)
    {
        var (start, broker) = (node.Start, node.Broker);
        Host = new TieringHost(new TieringContext(
            () => broker.Live.Current, () => (IObjectStore?)environment.RemoteStore ?? ObjectStores.Open(start.Options.Tiering),
            start.Meters.Create(TieringMetrics.MeterName), start.Clocks, environment.Loggers.CreateLogger("ActorBroker.Tiering"))
        {
            Cluster = broker.Cluster,
            Partitions = broker.Partitions,
            Controller = async command => (await broker.AskController<ControllerReply>(command).ConfigureAwait(false)).Reply,
        });
        broker.RemoteStore = Host.Admin;
    }

    public TieringHost Host { get; }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Start() => Host.Start();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public ValueTask DisposeAsync() => Host.DisposeAsync();
}
