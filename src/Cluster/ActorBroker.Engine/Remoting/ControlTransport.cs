using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using ActorBroker.Network;
using ActorBroker.Platform;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace ActorBroker.Engine.Remoting;

/// <summary>Akka.Remote's TCP transport with DotNetty's frames and settings, but without its threads.</summary>
[SupportedOSPlatform("linux")]
internal sealed class ControlTransport : Transport
{
    /// <summary>Outlasts a blip of 5 s. A new connection then reaches the peer before its removal, which TCP's backoff may not.</summary>
    private static readonly TimeSpan AcknowledgementLimit = TimeSpan.FromMilliseconds(5_500);

    private readonly ConcurrentDictionary<SocketAssociation, bool> open = [];
    private readonly TaskCompletionSource<IAssociationEventListener> upstream = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Action stopListening = static () => { };
    private Address? self;
    private volatile bool isStopped;

    public ControlTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "tcp";
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size")!.Value;
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var host = Config.GetString("hostname");
        var ip = await ResolveAsync(host, CancellationToken.None).ConfigureAwait(false);
        var listener = ListeningSocket.Open(new IPEndPoint(ip, Config.GetInt("port")), Config.GetInt("backlog"));
        stopListening = listener.Dispose;
        self = AddressOf(
            Config.GetString("public-hostname") is [_, ..] advertised ? advertised : host,
            Config.GetInt("public-port") is > 0 and var port ? port : ((IPEndPoint)listener.LocalEndPoint!).Port);
        _ = AcceptAllAsync(listener);
        return (self, upstream);
    }

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        using var timeout = new CancellationTokenSource(Config.GetTimeSpan("connection-timeout"));
        Socket? socket = null;
        try
        {
            var ip = await ResolveAsync(remoteAddress.Host, timeout.Token).ConfigureAwait(false);
            socket = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(ip, remoteAddress.Port!.Value, timeout.Token).ConfigureAwait(false);
            return Adopt(socket, remoteAddress);
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            socket?.Dispose();
            throw new InvalidAssociationException($"Failed to connect to {remoteAddress}: {error.Message}");
        }
    }

    public override Task<bool> Shutdown()
    {
        isStopped = true;
        stopListening();
        foreach (var association in open.Keys)
        {
            association.Close(DisassociateInfo.Unknown);
        }

        return Task.FromResult(true);
    }

    /// <summary>Chooses a name's last IPv4 address, as DotNetty does.</summary>
    private static async Task<IPAddress> ResolveAsync(string host, CancellationToken cancellation) =>
        IPAddress.TryParse(host, out var ip) ? ip
        : (await Dns.GetHostAddressesAsync(host, AddressFamily.InterNetwork, cancellation).ConfigureAwait(false)).LastOrDefault()
            ?? throw new SocketException((int)SocketError.HostNotFound);

    private Address AddressOf(string host, int port) => NodeAddresses.Create(SchemeIdentifier, System.Name, host, port);

    private async Task AcceptAllAsync(Socket listener)
    {
        var receiver = await upstream.Task.ConfigureAwait(false);
        await AcceptLoop.RunAsync(listener, Accept, CancellationToken.None).ConfigureAwait(false);

        Task Accept(Socket socket)
        {
            try
            {
                var remote = (IPEndPoint)socket.RemoteEndPoint!;
                receiver.Notify(new InboundAssociation(Adopt(socket, AddressOf($"{remote.Address}", remote.Port))));
            }
            catch (SocketException)
            {
                socket.Dispose();
            }

            return Task.CompletedTask;
        }
    }

    private SocketAssociation Adopt(Socket socket, Address remote)
    {
        socket.Blocking = false;
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        TcpRetransmission.LimitInterval(socket);
        TcpRetransmission.LimitUnacknowledged(socket, AcknowledgementLimit);
        if (Config.GetByteSize("send-buffer-size") is > 0 and var sendBytes)
        {
            socket.SendBufferSize = (int)sendBytes;
        }

        if (Config.GetByteSize("receive-buffer-size") is > 0 and var receiveBytes)
        {
            socket.ReceiveBufferSize = (int)receiveBytes;
        }

        var association = new SocketAssociation(socket, self!, remote, (int)MaximumPayloadBytes, closed => open.TryRemove(closed, out _));
        open[association] = true;
        if (isStopped)
        {
            association.Close(DisassociateInfo.Unknown);
        }

        _ = association.StartAsync();
        return association;
    }
}
