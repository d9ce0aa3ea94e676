using System.Net.Security;
using System.Net.WebSockets;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime.Connections;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>A client's bytes, whether they travel directly or in WebSocket messages. One read and one write may be in progress.</summary>
internal sealed class ClientStream(ServiceConnection connection, WebSocket? socket) : ClientTransport(connection.Stream), IDisposable
{
    /// <summary>TLS and WebSocket copy what they send.</summary>
    private const int SliceBytes = 32 << 10;

    private const int PeekBytes = 128;

    private ReadOnlyMemory<byte> peeked;

    public string Transport => (socket is null, connection.IsEncrypted) switch
    {
        (true, false) => "mqtt",
        (true, true) => "mqtts",
        (false, false) => "ws",
        _ => "wss",
    };

    /// <summary>Returns the client's first bytes, which the next read returns again.</summary>
    public async Task<ReadOnlyMemory<byte>> PeekAsync()
    {
        var buffer = new byte[PeekBytes];
        peeked = buffer.AsMemory(0, await ReadAsync(buffer).ConfigureAwait(false));
        return peeked;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        if (peeked.IsEmpty)
        {
            return socket is null ? base.ReadAsync(buffer) : ReadFrameAsync(socket, buffer);
        }

        var count = Math.Min(peeked.Length, buffer.Length);
        peeked[..count].CopyTo(buffer);
        peeked = count == peeked.Length ? default : peeked[count..];
        return new(count);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> bytes) =>
        bytes.Length > SliceBytes && (socket is not null || connection.IsEncrypted) ? WriteSlicesAsync(bytes)
        : socket is null ? base.WriteAsync(bytes)
        : socket.SendAsync(bytes, WebSocketMessageType.Binary, endOfMessage: true, CancellationToken.None);

    /// <summary>Writes packets, of which the last may be incomplete. Paho's C client needs a WebSocket message for each.</summary>
    public override ValueTask WriteFramesAsync(ReadOnlyMemory<byte> bytes) => socket is null ? WriteAsync(bytes) : WriteEachAsync(bytes);

    /// <summary>Tells the client that nothing follows, at every layer.</summary>
    public async Task ShutDownAsync()
    {
        if (socket is { State: WebSocketState.Open or WebSocketState.CloseReceived })
        {
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None).ConfigureAwait(false);
        }

        if (connection.Stream is SslStream encrypted)
        {
            await encrypted.ShutdownAsync().ConfigureAwait(false);
        }

        connection.ShutDownOutput();
    }

    public void Dispose() => socket?.Dispose();

    /// <summary>MQTT forbids text messages.</summary>
    private static async ValueTask<int> ReadFrameAsync(WebSocket socket, Memory<byte> buffer)
    {
        ValueWebSocketReceiveResult result;
        do
        {
            result = await socket.ReceiveAsync(buffer, CancellationToken.None).ConfigureAwait(false);
        }
        while (result is { MessageType: WebSocketMessageType.Binary, Count: 0 });
        return result.MessageType == WebSocketMessageType.Binary ? result.Count : 0;
    }

    private async ValueTask WriteEachAsync(ReadOnlyMemory<byte> bytes)
    {
        while (FixedHeader.TryRead(bytes.Span, isVersion5: false, out var header))
        {
            var length = Math.Min(header.PacketBytes, bytes.Length);
            await WriteAsync(bytes[..length]).ConfigureAwait(false);
            bytes = bytes[length..];
        }
    }

    private async ValueTask WriteSlicesAsync(ReadOnlyMemory<byte> bytes)
    {
        for (var start = 0; start < bytes.Length; start += SliceBytes)
        {
            await WriteAsync(bytes[start..Math.Min(bytes.Length, start + SliceBytes)]).ConfigureAwait(false);
        }
    }
}
