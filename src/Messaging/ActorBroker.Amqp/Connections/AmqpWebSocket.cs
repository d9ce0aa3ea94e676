using System.Net.WebSockets;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Amqp.Connections;

/// <summary>Carries AMQP 1.0 in a WebSocket's binary messages.</summary>
internal static class AmqpWebSocket
{
    private const int CloseTimeoutMs = 1000;

    /// <param name="serve">Serves the client's unwrapped bytes.</param>
    public static async Task ServeAsync(ServiceConnection connection, WebSocketRequest request, Func<Stream, Task> serve)
    {
        // Clients outside browsers send no origin, or the server's own. Without TLS, a site could point its name to this node.
        var own = $"{(connection.IsEncrypted ? "https" : "http")}://{request.Headers["Host"].FirstOrDefault()}";
        var isTrusted = connection.IsEncrypted
            || (Uri.TryCreate(own, UriKind.Absolute, out var url) && (url.IsLoopback || url.HostNameType != UriHostNameType.Dns));
        var listed = connection.Context.Options.Amqp.WebSocketOrigins;
        var (isAccepted, response) = request.Respond("amqp", ["amqp", "AMQPWSB10"], isTrusted ? [own, .. listed] : listed);
        await connection.Stream.WriteAsync(Encoding.ASCII.GetBytes(response), connection.Closing).ConfigureAwait(false);
        if (!isAccepted)
        {
            return;
        }

        using var socket = WebSocket.CreateFromStream(connection.Stream, new() { IsServer = true });
        using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        try
        {
            await serve(stream).ConfigureAwait(false);
            using var timeout = connection.Context.Time.Timeout(CloseTimeoutMs);
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, timeout.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (WebSocketException error)
        {
            throw new IOException(error.Message, error);
        }
    }
}
