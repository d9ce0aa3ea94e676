using System.Net.Sockets;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Platform;

namespace ActorBroker.Links;

/// <summary>The link from this node to another one: a thread that connects, receives what comes back, and connects again.</summary>
internal sealed class LinkPeer
{
    /// <summary>Attempts after a break until a refused address is taken for the end of its process: the listener of a process that ends may go before the process.</summary>
    private const int RefusedAttempts = 2;

    private static readonly Backoff ReconnectBackoff = new(10, 1_000);
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(3);

    /// <summary>Finds a blocked port or a path that drops large packets long before the keep-alive does.</summary>
    private static readonly TimeSpan AcknowledgementLimit = TimeSpan.FromSeconds(3);

    /// <summary>A link that has outlasted its probe for this long works.</summary>
    private const int ProvenAfterMs = 5_000;

    /// <summary>A node that restarts is back by then; nothing is said of it.</summary>
    private static readonly TimeSpan SilentFailures = TimeSpan.FromSeconds(3);

    private readonly NodeId node;
    private readonly HostPort address;
    private readonly LinkNetwork network;
    private readonly object gate = new();
    private volatile LinkConnection? connection;
    private LinkIncarnation? last;
    private bool hasEnded;
    private bool isRefused;
    private MonotonicTime? failingSince;
    private volatile bool isStopped;
    private int failureCount;
    private MonotonicTime? upSince;

    public LinkPeer(NodeId node, HostPort address, LinkNetwork network)
    {
        (this.node, this.address, this.network) = (node, address, network);
    }

    public HostPort Address => address;

    public LinkConnection? Connection => connection;

    /// <summary>Gets how often the link has broken or failed to connect since it last worked; 0 if it works.</summary>
    public int Failures
    {
        get
        {
            lock (gate)
            {
                return IsProven ? 0 : failureCount;
            }
        }
    }

    private bool IsProven => upSince is { } since && network.Now - since >= ProvenAfterMs;

    public void Start() => new Thread(Run) { IsBackground = true, Name = $"link-to-{node}" }.UnsafeStart();

    public void Stop(string reason)
    {
        lock (gate)
        {
            isStopped = true;
            Monitor.PulseAll(gate);
        }

        connection?.Close(reason);
    }

    private void Run()
    {
        var (failures, refused, wasUp) = (0, 0, false);
        while (!isStopped)
        {
            var attempt = TryConnect();
            if (attempt is { } up)
            {
                (failures, refused, wasUp) = (0, 0, true);
                Serve(up);
                continue;
            }

            if (isRefused && wasUp && ++refused >= RefusedAttempts)
            {
                wasUp = false;
                hasEnded = true;
                network.Tell(new LinkProcessEnded(node, IsReplaced: false, $"its link broke, and {address} refuses new connections"));
            }

            Pause(ReconnectBackoff.Delay(++failures));
        }
    }

    private void Pause(TimeSpan pause)
    {
        lock (gate)
        {
            if (!isStopped)
            {
                Monitor.Wait(gate, pause);
            }
        }
    }

    private LinkConnection? TryConnect()
    {
        isRefused = false;
        network.AwaitWay(node);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            Sockets.Connect(socket, network.Resolve(address.Host), address.Port, ConnectLimit);
            if (network.IsOnRealNetwork)
            {
                TcpRetransmission.LimitUnacknowledged(socket, AcknowledgementLimit);
            }

            return network.Open(network.Handshake.Greet(socket, node));
        }
        catch (LinkRefusedException e)
        {
            network.TellRefused(node, $"the link to node {node} at {address} was rejected: {e.Message}");
        }
        catch (LinkProtocolException e)
        {
            network.TellRefused(node, $"the link to node {node} at {address} failed with a protocol error: {e.Message}");
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
        {
            isRefused = e is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
            OnFailed(e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.NotSocket }
                ? "the handshake timed out"
                : e.Message);
        }

        socket.Dispose();
        return null;
    }

    /// <summary>Nobody is there, or not yet: that is said when it lasts.</summary>
    private void OnFailed(string problem)
    {
        CountFailure();
        failingSince ??= network.Now;
        if (!isStopped && network.Now - failingSince.Value >= SilentFailures.TotalMilliseconds)
        {
            network.TellUnreachable(node, $"there is no link to node {node} at {address}: {problem}");
        }
    }

    private void CountFailure()
    {
        lock (gate)
        {
            (failureCount, upSince) = (IsProven ? 1 : failureCount + 1, null);
        }
    }

    private void Serve(LinkConnection up)
    {
        lock (gate)
        {
            (connection, upSince) = (up, network.Now);
            failureCount = last == up.Incarnation || last is null ? failureCount : 0;
        }

        if (Failures > 0)
        {
            up.SendProbe();
        }

        if (isStopped)
        {
            up.Close("the node is no longer a peer");
        }

        if (last is { } before && before != up.Incarnation && !hasEnded)
        {
            network.Tell(new LinkProcessEnded(node, IsReplaced: true, $"another process responds at {address}"));
        }

        (last, hasEnded, failingSince) = (up.Incarnation, false, null);
        network.Tell(new LinkUp(node, up.Incarnation, $"the link to node {node} at {address} is established"));
        up.Run();
        connection = null;
        CountFailure();
        network.Forget(up);
        if (!isStopped)
        {
            network.Tell(new LinkBroken(node, $"the link to node {node} at {address} broke: {up.Problem}"));
        }
    }
}
