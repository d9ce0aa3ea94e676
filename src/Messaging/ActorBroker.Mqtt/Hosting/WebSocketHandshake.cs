using System.Diagnostics.CodeAnalysis;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Mqtt.Core;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>Responds to the HTTP request that opens a WebSocket (RFC 6455), without loading a web server.</summary>
internal static class WebSocketHandshake
{
    private const int MaxRequestBytes = 16 << 10;
    private const int TimeoutMs = 10_000;
    private const string KeySuffix = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    /// <summary>Returns null if the request is refused.</summary>
    public static async Task<WebSocket?> AcceptAsync(ServiceConnection connection)
    {
        using var timeout = connection.Context.Time.Timeout(TimeoutMs, connection.Closing);
        var (request, length) = (new byte[MaxRequestBytes], 0);
        try
        {
            // A client must wait for the response, so nothing follows the request.
            for (var count = 1; count > 0 && MayContinue(request.AsSpan(0, length)); length += count)
            {
                count = await connection.Stream.ReadAsync(request.AsMemory(length), timeout.Token).ConfigureAwait(false);
            }

            var (isAccepted, response) =
                Respond(Encoding.Latin1.GetString(request, 0, length), connection.Context.Options.Mqtt.WebSocketOrigins);
            if (!isAccepted && length > 0)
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

    [SuppressMessage("Security", "CA5350", Justification = "RFC 6455 prescribes SHA-1, and not for security.")]
    public static (bool IsAccepted, string Response) Respond(string request, IReadOnlyList<string> origins)
    {
        var lines = request.Split("\r\n");
        var headers =
            lines.Skip(1).Select(static line => line.Split(':', 2, StringSplitOptions.TrimEntries)).Where(static pair => pair.Length == 2)
            .SelectMany(
                static pair => pair[1].Split(',', StringSplitOptions.TrimEntries), static (pair, value) => (Name: pair[0], Value: value))
            .ToLookup(static header => header.Name, static header => header.Value, StringComparer.OrdinalIgnoreCase);
        if (lines is not [var first, .., "", ""] || first.Split(' ') is not ["GET", _, "HTTP/1.1"] || !Has("Upgrade", "websocket")
            || !Has("Connection", "upgrade") || !Has("Sec-WebSocket-Version", "13")
                || headers["Sec-WebSocket-Key"].ToList() is not [{ Length: 24 } key])
        {
            return Refuse("426 Upgrade Required", "This port serves MQTT over WebSocket (version 13).");
        }

        if (origins is not [] && !origins.Contains("*")
            && headers["Origin"].Any(origin => !origins.Contains(origin, StringComparer.OrdinalIgnoreCase)))
        {
            var shown = string.Concat(headers["Origin"].Last().Where(char.IsAscii));
            return Refuse("403 Forbidden", $"The origin {MqttTrace.Quote(shown)} is not in mqtt.websocket-origins.");
        }

        if (headers.Contains("Sec-WebSocket-Protocol") && !headers["Sec-WebSocket-Protocol"].Contains("mqtt"))
        {
            return Refuse("400 Bad Request", "The only subprotocol is mqtt.");
        }

        return (true, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            + (headers.Contains("Sec-WebSocket-Protocol") ? "Sec-WebSocket-Protocol: mqtt\r\n" : "")
            + $"Sec-WebSocket-Accept: {Convert.ToBase64String(SHA1.HashData(Encoding.Latin1.GetBytes(key + KeySuffix)))}\r\n\r\n");

        bool Has(string name, string value) => headers[name].Contains(value, StringComparer.OrdinalIgnoreCase);
    }

    private static bool MayContinue(ReadOnlySpan<byte> request) =>
        request.Length < MaxRequestBytes && request is [] or [>= (byte)'A' and <= (byte)'Z', ..] && request.IndexOf("\r\n\r\n"u8) < 0;

    private static (bool IsAccepted, string Response) Refuse(string status, string text) => (false,
        $"HTTP/1.1 {status}\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nContent-Type: text/plain\r\n"
        + $"Content-Length: {text.Length + 1}\r\nConnection: close\r\n\r\n{text}\n");
}
