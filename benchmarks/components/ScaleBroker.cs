using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Upkeep;
using ActorBroker.Server;
using ActorBroker.Server.Handlers;
using ActorBroker.Server.Network;
using ActorBroker.Storage;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Benchmarks;

/// <summary>A real listener and Metadata handler that serve a simulated cluster's image on loopback.</summary>
internal sealed class ScaleBroker : IDisposable
{
    private const short Version = 12;

    private readonly ListenerHost host;
    private readonly WireConnection connection;

    public ScaleBroker(ClusterImage image, LogManager logs)
    {
        var options = new BrokerOptions { Listeners = [new ListenerOptions { Port = 0 }] };
        var cluster = new ClusterState("bench", image);
        var broker = new Broker(
            new LiveOptions(options, cluster), cluster, new LocalPartitions(), ActorRefs.Nobody, ActorRefs.Nobody,
            new DataDirectories([], logs, ActorRefs.Nobody), TimeProvider.System);
        host = new ListenerHost(
            options.Listeners, options.Network, options.Limits, new HandlerTable([new MetadataHandler(broker)]),
            NullLoggerFactory.Instance);
        host.Bind();
        host.Start();
        connection = new WireConnection(host.Listeners[0].Address, timeoutMs: 120_000);
    }

    /// <summary>Requests the metadata of all topics, and returns the size of the response without decoding it.</summary>
    public int RequestAllTopics()
    {
        connection.Send(new MetadataRequest { Topics = null }, Version);
        return connection.ReceiveFrame().Length;
    }

    /// <summary>Returns the number of partitions for which a client learns a leader.</summary>
    public int CountLeaders() => connection.Call<MetadataResponse>(new MetadataRequest { Topics = null }, Version).Topics
        .Sum(static topic => topic.Partitions.Count(static partition => partition.LeaderId != NodeId.None.Value));

    public void Dispose()
    {
        connection.Dispose();
        host.DisposeAsync().AsTask().Wait();
    }
}
