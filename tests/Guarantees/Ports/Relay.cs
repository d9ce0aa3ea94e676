using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;

namespace ActorBroker.Guarantees.Ports;

/// <summary>How a client reaches a port.</summary>
/// <param name="ProxyHeader">What a load balancer sends first; empty for nothing.</param>
/// <param name="SubProtocol">That of the WebSocket; null for none.</param>
internal sealed record Route(int Port, IPAddress From, string ProxyHeader, SslClientAuthenticationOptions? Tls, string? SubProtocol);

/// <summary>Carries one plain connection along a route, so that any library gets any transport and cannot reconnect unnoticed.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly TcpClient outbound;

    public Relay(Route route)
    {
        outbound = new(new IPEndPoint(route.From, 0)) { NoDelay = true };
        listener.Start();
        _ = AcceptAsync(route);
    }

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    public void Dispose()
    {
        listener.Dispose();
        outbound.Dispose();
    }

    private async Task AcceptAsync(Route route)
    {
        _ = CarryAsync(await listener.AcceptTcpClientAsync(), route);
        while (true)
        {
            (await listener.AcceptTcpClientAsync()).Dispose();
        }
    }

    private async Task CarryAsync(TcpClient inbound, Route route)
    {
        using (inbound)
        {
            inbound.NoDelay = true;
            await outbound.ConnectAsync(IPAddress.Loopback, route.Port);
            Stream stream = outbound.GetStream();
            await stream.WriteAsync(Encoding.ASCII.GetBytes(route.ProxyHeader));
            if (route.Tls is { } options)
            {
                var encrypted = new SslStream(stream);
                await encrypted.AuthenticateAsClientAsync(options);
                stream = encrypted;
            }

            using var socket = new ClientWebSocket();
            using var http = new HttpMessageInvoker(new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, _) => new(stream) });
            if (route.SubProtocol is { } name)
            {
                socket.Options.AddSubProtocol(name);
                await socket.ConnectAsync(new($"ws://127.0.0.1:{route.Port}/{name}"), http, default);
                stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
            }

            await Task.WhenAny(inbound.GetStream().CopyToAsync(stream), stream.CopyToAsync(inbound.GetStream()));
            outbound.Dispose();
        }
    }
}
