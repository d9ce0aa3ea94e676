using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Services.Runtime.Connections;

/// <summary>The HTTP request that opens a WebSocket (RFC 6455), handled without loading a web server.</summary>
internal sealed class WebSocketRequest
{
    private const int MaxBytes = 16 << 10;
    private const string KeySuffix = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    private readonly string[] lines;

    public WebSocketRequest(string text)
    {
        lines = text.Split("\r\n");
        Headers = (from line in lines.Skip(1)
                   let pair = line.Split(':', 2, StringSplitOptions.TrimEntries)
                   where pair.Length == 2
                   from value in pair[1].Split(',', StringSplitOptions.TrimEntries)
                   select (Name: pair[0], Value: value))
            .ToLookup(static header => header.Name, static header => header.Value, StringComparer.OrdinalIgnoreCase);
    }

    public ILookup<string, string> Headers { get; }

    public bool IsUpgrade => Has("Upgrade", "websocket");

    /// <summary>Reads until a request's headers have arrived. A WebSocket's client sends nothing more before the response.</summary>
    /// <param name="start">What has already been read.</param>
    public static async Task<byte[]> ReadAsync(Stream stream, byte[] start, CancellationToken cancellation)
    {
        var (request, length) = (new byte[MaxBytes], start.Length);
        start.CopyTo(request, 0);
        for (var count = 1; count > 0 && MayContinue(request.AsSpan(0, length)); length += count)
        {
            count = await stream.ReadAsync(request.AsMemory(length), cancellation).ConfigureAwait(false);
        }

        return request[..length];
    }

    /// <param name="service">The protocol's section of the settings.</param>
    /// <param name="subprotocols">Those that a client may ask for. It need not ask for any.</param>
    /// <param name="origins">The origins of the pages that may connect, or * for all.</param>
    [SuppressMessage("Security", "CA5350", Justification = "RFC 6455 prescribes SHA-1, and not for security.")]
    public (bool IsAccepted, string Response) Respond(string service, string[] subprotocols, IReadOnlyList<string> origins)
    {
        if (lines is not [var first, .., "", ""] || first.Split(' ') is not ["GET", _, "HTTP/1.1"] || !IsUpgrade
            || !Has("Connection", "upgrade") || !Has("Sec-WebSocket-Version", "13")
            || Headers["Sec-WebSocket-Key"].ToList() is not [{ Length: 24 } key])
        {
            return Refuse("426 Upgrade Required", $"This port serves {service.ToUpperInvariant()} over WebSocket (version 13).");
        }

        if (!origins.Contains("*") && Headers["Origin"].Except(origins, StringComparer.OrdinalIgnoreCase).LastOrDefault() is { } foreign)
        {
            var shown = string.Concat(foreign.Where(static letter => letter is >= ' ' and <= '~').Take(200));
            return Refuse("403 Forbidden", $"The origin '{shown}' is not in {service}.websocket-origins.");
        }

        var chosen = Headers["Sec-WebSocket-Protocol"].FirstOrDefault(subprotocols.Contains);
        if (chosen is null && Headers.Contains("Sec-WebSocket-Protocol"))
        {
            return Refuse("400 Bad Request", $"The subprotocol must be {string.Join(" or ", subprotocols)}.");
        }

        return (true, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            + (chosen is null ? "" : $"Sec-WebSocket-Protocol: {chosen}\r\n")
            + $"Sec-WebSocket-Accept: {Convert.ToBase64String(SHA1.HashData(Encoding.Latin1.GetBytes(key + KeySuffix)))}\r\n\r\n");
    }

    private static bool MayContinue(ReadOnlySpan<byte> request) => request.Length < MaxBytes
        && request is [] or [>= (byte)'A' and <= (byte)'Z', ..] && request.IndexOf("\n\r\n"u8) < 0 && request.IndexOf("\n\n"u8) < 0;

    private static (bool IsAccepted, string Response) Refuse(string status, string text) => (false,
        $"HTTP/1.1 {status}\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nContent-Type: text/plain\r\n"
        + $"Content-Length: {text.Length + 1}\r\nConnection: close\r\n\r\n{text}\n");

    private bool Has(string name, string value) => Headers[name].Contains(value, StringComparer.OrdinalIgnoreCase);
}
