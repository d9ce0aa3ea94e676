using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Network;

namespace ActorBroker.Links;

/// <summary>
/// This node's bulk connections: one to each other node, which carries its pushes and what is answered to them, and one from each. All partitions share them. They are kept up as long as the node is
/// a peer, so that the end of a process is noticed at once.
/// </summary>
public sealed class LinkNetwork : ILinks, IAsyncDisposable
{
    private const int Backlog = 128;
    private const long RetainedBytes = 16 << 20;
    private const int MaxRefusalsSaid = 20;
    private const string ConnectedAgain = "the node has reconnected";
    private static readonly TimeSpan RefusalsAgain = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan OverflowsAgain = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(30);

    private readonly LinkOptions options;
    private readonly ILinkReceiver receiver;
    private readonly Socket listener;
    private readonly BufferPool pool;
    private readonly Lock peersGate = new();
    private readonly Lock inboundGate = new();
    private readonly ConcurrentDictionary<NodeId, LinkPeer> peers = new();
    private readonly ConcurrentDictionary<NodeId, LinkConnection> inbound = new();
    private readonly ConcurrentDictionary<LinkConnection, bool> open = new();
    private readonly ConcurrentDictionary<string, MonotonicTime> saidAt = new();
    private readonly HandshakeSeats seats;
    private readonly Timer timer;
    private int refusalsSaid;
    private MonotonicTime trimmedAt;
    private volatile bool isStopped;

    private LinkNetwork(LinkOptions options, ILinkReceiver receiver, Socket listener)
    {
        this.options = options;
        this.receiver = receiver;
        this.listener = listener;
        Handshake = new LinkHandshake(options, () => IsFirstVersionSpoken?.Invoke());
        Tunnels = new LinkTunnels(options, this);
        trimmedAt = Now;
        seats = new HandshakeSeats(options.MaxHandshakes, options.MaxHandshakesOfAddress);
        pool = new BufferPool(LinkConnection.BufferBytes, long.MaxValue, RetainedBytes, options.PoisonsBuffers);
        Port = ((IPEndPoint)listener.LocalEndPoint!).Port;
        timer = new Timer(static network => ((LinkNetwork)network!).Look(), this, options.KeepAlive / 2, options.KeepAlive / 2);
    }

    /// <summary>Where it listens.</summary>
    public int Port { get; }

    /// <summary>Receive buffers that somebody holds; soon after <see cref="DisposeAsync"/> and with all payload released there are none.</summary>
    public int BuffersInUse => pool.BuffersInUse;

    /// <summary>Says whether links speak as version 0.1.0 of ActorBroker does. Until it is set, nodes of that version are refused.</summary>
    public Func<bool>? IsFirstVersionSpoken { get; set; }

    internal LinkHandshake Handshake { get; }

    internal LinkTunnels Tunnels { get; }

    internal MonotonicTime Now => MonotonicTime.Of(options.Time);

    /// <summary>Gets whether the links have only real faults. A test's fault blocks their reads, and must not break them.</summary>
    internal bool IsOnRealNetwork => options.Wires is null;

    /// <summary>Gets the links that have not worked lately, each with its <see cref="LinkPeer.Failures"/>.</summary>
    internal IEnumerable<(NodeId Node, int Failures)> Failing =>
        peers.Select(static peer => (peer.Key, peer.Value.Failures)).Where(static link => link.Failures > 0);

    /// <inheritdoc cref="LinkOptions.Resolve"/>
    internal Func<string, System.Net.IPAddress[]> Resolve => options.Resolve;

    /// <summary>Listens from here on. Nobody else of this machine can listen at the same address.</summary>
    /// <exception cref="SocketException">The address is taken, or not one of this machine.</exception>
    public static LinkNetwork Start(LinkOptions options, ILinkReceiver receiver)
    {
        var network = new LinkNetwork(options, receiver, ListeningSocket.Open(options.Listener, Backlog));
        new Thread(network.Accept) { IsBackground = true, Name = "link-accept" }.UnsafeStart();
        return network;
    }

    /// <summary>From now on these are the other nodes: links to new ones are made, links to others end.</summary>
    public void SetPeers(IReadOnlyDictionary<NodeId, HostPort> addresses)
    {
        lock (peersGate)
        {
            foreach (var (node, peer) in peers)
            {
                if (!addresses.TryGetValue(node, out var address) || address != peer.Address)
                {
                    peers.TryRemove(node, out _);
                    peer.Stop("the node is no longer a peer, or its address has changed");
                }
            }

            foreach (var (node, address) in addresses)
            {
                if (node != options.Node && !isStopped && !peers.ContainsKey(node))
                {
                    var peer = new LinkPeer(node, address, this);
                    peers[node] = peer;
                    peer.Start();
                }
            }
        }
    }

    /// <inheritdoc/>
    public bool Send(NodeId node, LinkMessage message)
    {
        var connection = message is MessageToLeader or RepairAnswer ? inbound.GetValueOrDefault(node) ?? Outbound(node) : Outbound(node);
        if (connection is null)
        {
            (message as PushMessage)?.Payload?.Dispose();
            LinkMetrics.Dropped();
            return false;
        }

        if (connection.Send(message))
        {
            return true;
        }

        LinkMetrics.Dropped();
        if (!connection.IsClosed && IsNews($"overflow {node}", OverflowsAgain))
        {
            Tell(new LinkOverflowed(node, $"messages for node {node} are dropped: more than {options.QueueBytes} bytes are queued for it"));
        }

        return false;
    }

    /// <inheritdoc/>
    public bool HasRoom(NodeId node) => Outbound(node) is { HasRoom: true };

    /// <summary>Ends all links.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (peersGate)
        {
            isStopped = true;
        }

        SetPeers(new Dictionary<NodeId, HostPort>());
        listener.Dispose();
        Tunnels.Close();
        foreach (var connection in open.Keys)
        {
            connection.Close("this node is stopping");
        }

        await timer.DisposeAsync().ConfigureAwait(false);
        pool.Dispose();
    }

    /// <summary>Waits while tests keep another node away.</summary>
    internal void AwaitWay(NodeId node) => options.Wires?.AwaitNode(node);

    internal void Tell(LinkNews news)
    {
        if (news is LinkBroken)
        {
            LinkMetrics.Broken();
        }

        if (!isStopped)
        {
            receiver.OnNews(news);
        }
    }

    /// <summary>Once a minute for each reason, and for few of them: some reasons repeat what a stranger has said.</summary>
    internal void TellRefused(NodeId node, string reason)
    {
        LinkMetrics.Refused();
        if (IsNews("refusals", RefusalsAgain))
        {
            Volatile.Write(ref refusalsSaid, 0);
        }

        if (Volatile.Read(ref refusalsSaid) < MaxRefusalsSaid && IsNews(reason, RefusalsAgain))
        {
            Interlocked.Increment(ref refusalsSaid);
            Tell(new LinkRefused(node, string.Concat(reason.Select(letter => char.IsControl(letter) ? '?' : letter))));
        }
    }

    /// <summary>Once a minute for each node.</summary>
    internal void TellUnreachable(NodeId node, string reason)
    {
        if (IsNews($"unreachable {node}", RefusalsAgain))
        {
            Tell(new LinkUnreachable(node, reason));
        }
    }

    internal LinkConnection Open((LinkTransport Transport, LinkIdentity Peer) accepted)
    {
        var connection = new LinkConnection(accepted.Transport, options, accepted.Peer, pool, receiver);
        open[connection] = true;
        if (isStopped)
        {
            connection.Close("this node is stopping");
        }

        return connection;
    }

    internal void Forget(LinkConnection connection) => open.TryRemove(connection, out _);

    private LinkConnection? Outbound(NodeId node) => peers.GetValueOrDefault(node)?.Connection;

    private void Accept()
    {
        while (!isStopped)
        {
            try
            {
                var socket = listener.Accept();
                var address = AddressOf(socket);
                if (seats.TryTake(address))
                {
                    new Thread(() => Serve(socket, address)) { IsBackground = true, Name = "link-from" }.UnsafeStart();
                }
                else
                {
                    socket.Dispose();
                    TellRefused(NodeId.None,
                        $"rejecting connections from {address} to the link port because too many handshakes are pending: the limits "
                        + $"are {options.MaxHandshakesOfAddress} per address and {options.MaxHandshakes} in total");
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                if (!isStopped)
                {
                    // No file descriptor left, or a connection that ended before it was accepted.
                    Thread.Sleep(1);
                }
            }
        }
    }

    /// <summary>Empty for a connection that has ended already.</summary>
    private static string AddressOf(Socket socket)
    {
        try
        {
            return (socket.RemoteEndPoint as IPEndPoint)?.Address.ToString() ?? "";
        }
        catch (SocketException)
        {
            return "";
        }
    }

    private void Serve(Socket socket, string from)
    {
        LinkConnection? connection = null;
        try
        {
            socket.NoDelay = true;
            var accepted = Handshake.Answer(socket, ProblemOf, out var tunnel);
            if (tunnel is not null)
            {
                Tunnels.Accept(accepted.Peer.Node, tunnel);
                return;
            }

            connection = Open(accepted);
        }
        catch (LinkRefusedException e)
        {
            TellRefused(e.Node, $"a link from {Who(e.Node, from)} was rejected: {e.Message}");
        }
        catch (LinkProtocolException e)
        {
            TellRefused(NodeId.None, $"a link from {Who(NodeId.None, from)} was rejected: {e.Message}");
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
        {
            // It went away, or said nothing.
        }
        finally
        {
            seats.Leave(from);
        }

        if (connection is null)
        {
            socket.Dispose();
            return;
        }

        Take(connection);
    }

    private void Take(LinkConnection connection)
    {
        LinkConnection? before;
        lock (inboundGate)
        {
            before = inbound.GetValueOrDefault(connection.Peer);
            inbound[connection.Peer] = connection;
        }

        if (before is not null && before.Incarnation != connection.Incarnation)
        {
            Tell(new LinkProcessEnded(connection.Peer, IsReplaced: true, $"another process of node {connection.Peer} has connected"));
        }

        if (before is not null)
        {
            // What came over the earlier connection goes first, or messages would change their order.
            before.Close(ConnectedAgain);
            before.AwaitEnd();
        }

        connection.Run();
        inbound.TryRemove(new KeyValuePair<NodeId, LinkConnection>(connection.Peer, connection));
        Forget(connection);
        if (!isStopped && connection.Problem != ConnectedAgain)
        {
            Tell(new LinkBroken(connection.Peer, $"the link from node {connection.Peer} broke: {connection.Problem}"));
        }
    }

    /// <summary>Why a node that has proved who it is is not wanted; null if it is.</summary>
    private string? ProblemOf(LinkIdentity peer) =>
        inbound.GetValueOrDefault(peer.Node) is { } there && there.Incarnation != peer.Incarnation && there.Incarnation.StartedAtMs > peer.Incarnation.StartedAtMs
            ? $"a newer process of node {peer.Node} is connected: this one has been replaced"
            : null;

    private static string Who(NodeId node, string from) => node == NodeId.None ? from : $"node {node}";

    /// <summary>Whether this was not said lately.</summary>
    private bool IsNews(string what, TimeSpan again)
    {
        const int remembered = 1_000;
        if (saidAt.TryGetValue(what, out var at) && Now - at < again.TotalMilliseconds)
        {
            return false;
        }

        if (saidAt.Count >= remembered)
        {
            saidAt.Clear();
        }

        saidAt[what] = Now;
        return true;
    }

    private void Look()
    {
        foreach (var connection in open.Keys)
        {
            connection.Look();
        }

        if (Now - trimmedAt >= TrimInterval.TotalMilliseconds)
        {
            trimmedAt = Now;
            pool.Trim();
        }
    }
}
