using System.Net.WebSockets;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Mqtt.Core;
using ActorBroker.Services.Runtime.Connections;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>Responds to the HTTP request that opens a WebSocket (RFC 6455), without loading a web server.</summary>
internal static class WebSocketHandshake
{
    private const int TimeoutMs = 10_000;

    /// <summary>Returns null if the request is refused.</summary>
    public static async Task<WebSocket?> AcceptAsync(ServiceConnection connection)
    {
        using var timeout = connection.Context.Time.Timeout(TimeoutMs, connection.Closing);
        try
        {
            var request = await WebSocketRequest.ReadAsync(connection.Stream, [], timeout.Token).ConfigureAwait(false);
            var (isAccepted, response) = Respond(Encoding.Latin1.GetString(request), connection.Context.Options.Mqtt.WebSocketOrigins);
            if (!isAccepted && request is not [])
            {
                var logger = connection.Context.Loggers.CreateLogger(MqttTrace.Category);
                MqttTrace.HandshakeRefused(logger, $"{connection.RemoteEndPoint}", response.Split("\r\n")[^1].TrimEnd());
            }

            await connection.Stream.WriteAsync(Encoding.ASCII.GetBytes(response), timeout.Token).ConfigureAwait(false);
            return isAccepted ? WebSocket.CreateFromStream(connection.Stream, new() { IsServer = true }) : null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    public static (bool IsAccepted, string Response) Respond(string request, IReadOnlyList<string> origins) =>
        new WebSocketRequest(request).Respond("mqtt", ["mqtt", "mqttv3.1"], origins is [] ? ["*"] : origins);
}
