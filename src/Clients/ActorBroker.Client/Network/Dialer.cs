using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Connects to a node, up to where the protocol can be spoken.</summary>
internal static class Dialer
{
    /// <exception cref="KafkaException">The node cannot be reached.</exception>
    /// <exception cref="KafkaAuthenticationException">Its certificate or the client's was not accepted.</exception>
    public static async Task<ByteStream> ConnectAsync(BrokerAddress address, ClientOptions options, CancellationToken cancellation)
    {
        if (options.Connect is { } connect)
        {
            return await ConnectOtherwiseAsync(connect, address, options, cancellation).ConfigureAwait(false);
        }

        // After ConnectAsync the runtime would hear of every message to this socket, and wake threads for it, whoever waits.
        var socket = await Task.Factory.StartNew(() => Connect(address, options, cancellation), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        return options.Security?.Tls is { } tls
            ? await EncryptAsync(new NetworkStream(socket, ownsSocket: true), address, tls, options.RequestTimeoutMs, cancellation).ConfigureAwait(false)
            : new SocketByteStream(socket, options.EnableBusyPolling);
    }

    /// <summary>Returns whether brokers with the same advertised address are still distinct endpoints.</summary>
    public static bool RoutesByNodeId(ClientOptions options) => options.Connect?.Target is GatewayConnector;

    /// <summary>Connects on the calling thread, without encryption.</summary>
    /// <exception cref="KafkaException">The node cannot be reached.</exception>
    public static Socket Connect(BrokerAddress address, ClientOptions options, CancellationToken cancellation)
    {
        var ip = IPAddress.TryParse(address.Host, out var parsed) && parsed.AddressFamily == AddressFamily.InterNetwork ? parsed : null;
        var socket = NewSocket(options, ip?.AddressFamily);
        socket.SendTimeout = options.ConnectTimeoutMs; // Linux takes it for connecting as well.
        using var ending = cancellation.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket);
        using var limit = OperatingSystem.IsLinux() ? null : new Timer(static socket => ((Socket)socket!).Dispose(), socket, options.ConnectTimeoutMs, Timeout.Infinite);
        try
        {
            if (ip is null)
            {
                socket.Connect(address.Host, address.Port);
            }
            else
            {
                socket.Connect(new IPEndPoint(ip, address.Port));
            }

            return socket;
        }
        catch (Exception problem) when (problem is SocketException or ObjectDisposedException)
        {
            socket.Dispose();
            cancellation.ThrowIfCancellationRequested();
            throw Unreachable(address, problem is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.TimedOut } ? "timed out" : problem.Message, problem);
        }
    }

    private static async Task<ByteStream> ConnectOtherwiseAsync(Func<string, int, CancellationToken, ValueTask<Stream>> connect, BrokerAddress address, ClientOptions options, CancellationToken cancellation)
    {
        try
        {
            var stream = connect.Target is GatewayConnector gateway && address.NodeId >= 0
                ? await gateway.ConnectToNodeAsync(address.NodeId, cancellation).ConfigureAwait(false)
                : await connect(address.Host, address.Port, cancellation).ConfigureAwait(false);
            return options.Security?.Tls is { } tls ? await EncryptAsync(stream, address, tls, options.RequestTimeoutMs, cancellation).ConfigureAwait(false) : new GatheringByteStream(stream);
        }
        catch (Exception problem) when (problem is IOException or SocketException)
        {
            throw Unreachable(address, problem.Message, problem);
        }
    }

    /// <param name="family">Null for one that reaches all addresses.</param>
    private static Socket NewSocket(ClientOptions options, AddressFamily? family = null)
    {
        var socket = family is { } known ? new Socket(known, SocketType.Stream, ProtocolType.Tcp) : new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.NoDelay = true;
        if (options.EnableSocketKeepAlive)
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        }

        if (options.SendBufferBytes > 0)
        {
            socket.SendBufferSize = options.SendBufferBytes;
        }

        if (options.ReceiveBufferBytes > 0)
        {
            socket.ReceiveBufferSize = options.ReceiveBufferBytes;
        }

        return socket;
    }

    private static KafkaException Unreachable(BrokerAddress address, string why, Exception problem) => new(ErrorCode.NetworkException, $"{address} cannot be reached: {why}", problem);

    /// <summary>A method of its own, so that nobody loads TLS who does not use it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<ByteStream> EncryptAsync(Stream plain, BrokerAddress address, ClientTls tls, int timeoutMs, CancellationToken cancellation)
    {
        var stream = new SslStream(plain);
        var check = new CertificateCheck(address.Host, tls);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeoutMs);
        try
        {
            await stream.AuthenticateAsClientAsync(tls.ToOptions(address.Host, check), limit.Token).ConfigureAwait(false);
            return new GatheringByteStream(stream);
        }
        catch (AuthenticationException problem)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw new KafkaAuthenticationException($"TLS handshake with {address} failed: {check.Refusal ?? Innermost(problem)}", problem);
        }
        catch (Exception problem) when (problem is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            throw new KafkaException(
                ErrorCode.NetworkException,
                $"{address} {(problem is OperationCanceledException ? "timed out" : "closed the connection")} during the TLS handshake; "
                + "its listener may be plaintext",
                problem);
        }
    }

    /// <summary>The system's own words stand innermost.</summary>
    internal static string Innermost(Exception problem) => problem.GetBaseException().Message;
}
