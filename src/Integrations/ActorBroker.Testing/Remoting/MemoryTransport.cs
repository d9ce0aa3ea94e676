using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace ActorBroker.Testing.Remoting;

/// <summary>
/// Carries control messages between in-process nodes without sockets or dedicated threads. It still binds the address's
/// port, which lets nodes detect that a peer is alive and keeps cluster addresses unique.
/// </summary>
public sealed class MemoryTransport : Transport
{
    /// <summary>The same limit as for fragmented messages over TCP.</summary>
    private const int MaxMessageBytes = 512 << 20;

    private static readonly ConcurrentDictionary<Address, MemoryTransport> Listening = new();

    private readonly Address address;
    private readonly ClusterWires? wires;
    private readonly int node;
    private Action releasePort = static () => { };
    private readonly TaskCompletionSource<IAssociationEventListener> listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<MemoryHandle, bool> handles = new();

    /// <summary>Creates the transport. The actor system calls this constructor.</summary>
    public MemoryTransport(ActorSystem system, Config config)
    {
        (System, Config, SchemeIdentifier, MaximumPayloadBytes) = (system, config, "tcp", MaxMessageBytes);
        address = new Address(SchemeIdentifier, system.Name, config.GetString("hostname"), config.GetInt("port"));
        (wires, node) = (ClusterWires.Find(config.GetInt("wires")), config.GetInt("node"));
        if (wires is not null)
        {
            wires.Opened += HearWhatWasKept;
        }
    }

    /// <summary>What an actor system has to know to be reached at a port of 127.0.0.1 this way.</summary>
    /// <param name="wires">The cluster's <see cref="ClusterWires.Id"/>.</param>
    /// <param name="node">Its own id.</param>
    internal static string HoconAt(int port, int wires, int node) => $$"""
        akka.remote.enabled-transports = ["actorbroker.memory"]
        actorbroker.memory {
          transport-class = "ActorBroker.Testing.Remoting.MemoryTransport, ActorBroker.Testing"
          applied-adapters = []
          transport-protocol = tcp
          hostname = "127.0.0.1"
          port = {{port}}
          wires = {{wires}}
          node = {{node}}
        }
        """;

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var port = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        releasePort = port.Dispose;
        port.Bind(new IPEndPoint(IPAddress.Parse(address.Host), address.Port!.Value));
        port.Listen();
        Listening[address] = this;
        return Task.FromResult((address, listener));
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        if (!Listening.TryGetValue(remoteAddress, out var remote))
        {
            throw new InvalidAssociationException($"no node is listening at {remoteAddress}");
        }

        var taken = await remote.listener.Task.ConfigureAwait(false);
        bool IsOpen() => wires?.IsOpen(node, remote.node) ?? true;
        var (here, there) = (new MemoryHandle(address, remoteAddress, IsOpen), new MemoryHandle(remoteAddress, address, IsOpen));
        (here.Other, there.Other) = (there, here);
        (here.Ended, there.Ended) = (() => handles.TryRemove(here, out _), () => remote.handles.TryRemove(there, out _));
        handles[here] = true;
        remote.handles[there] = true;
        taken.Notify(new InboundAssociation(there));
        return here;
    }

    public override Task<bool> Shutdown()
    {
        Listening.TryRemove(new KeyValuePair<Address, MemoryTransport>(address, this));
        if (wires is not null)
        {
            wires.Opened -= HearWhatWasKept;
        }

        releasePort();
        foreach (var handle in handles.Keys)
        {
            handle.End();
        }

        return Task.FromResult(true);
    }

    private void HearWhatWasKept()
    {
        foreach (var handle in handles.Keys)
        {
            handle.HearWhatWasKept();
        }
    }
}
