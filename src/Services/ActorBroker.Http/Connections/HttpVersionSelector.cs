using System.Buffers;
using System.Net.Security;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace ActorBroker.Http.Connections;

/// <summary>Selects HTTP/1.1 or HTTP/2 by a connection's first bytes (RFC 9113, 3.4).</summary>
/// <remarks>Without TLS, a Kestrel endpoint supports only one version, so the host has an endpoint for each.</remarks>
internal sealed class HttpVersionSelector(HttpOptions options, TimeProvider time) : ITlsApplicationProtocolFeature
{
    private readonly Dictionary<HttpProtocols, ConnectionDelegate> endpoints = [];

    ReadOnlyMemory<byte> ITlsApplicationProtocolFeature.ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;

    private static ReadOnlySpan<byte> PrefaceStart => "PRI "u8;

    /// <summary>Registers an endpoint at startup, and returns the middleware that selects among all endpoints.</summary>
    public ConnectionDelegate Register(HttpProtocols version, ConnectionDelegate endpoint)
    {
        endpoints[version] = endpoint;
        return ServeAsync;
    }

    private async Task ServeAsync(ConnectionContext connection)
    {
        HttpProtocols version;
        try
        {
            version = await DetectAsync(connection).ConfigureAwait(false);
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            return; // The client sent no request.
        }

        if (version == HttpProtocols.Http2)
        {
            connection.Features.Set<ITlsApplicationProtocolFeature>(this);
        }
        else
        {
            var output = new RejectionWriter(connection.Transport.Output, connection.Features.GetRequiredFeature<HttpPeer>(), options);
            connection.Transport = new PipePair(connection.Transport.Input, output);
        }

        await endpoints[version](connection).ConfigureAwait(false);
    }

    private async ValueTask<HttpProtocols> DetectAsync(ConnectionContext connection)
    {
        using var deadline = time.Timeout(
            options.IdleTimeoutMs,
            connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested);
        var input = connection.Transport.Input;
        for (var examined = 0; ;)
        {
            var read = await input.ReadAsync(deadline.Token).ConfigureAwait(false);
            var start = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, PrefaceStart.Length)).ToArray();
            if (read.IsCompleted || start.Length == PrefaceStart.Length || !PrefaceStart.StartsWith(start))
            {
                input.AdvanceTo(read.Buffer.Start, read.Buffer.GetPosition(examined));

                // HTTP/2 has no header that would close a connection beyond the limit after its error response.
                return PrefaceStart.SequenceEqual(start) && !connection.Features.GetRequiredFeature<HttpPeer>().IsOverLimit
                    ? HttpProtocols.Http2
                    : HttpProtocols.Http1;
            }

            examined = start.Length;
            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            deadline.CancelAfter(options.HeaderTimeoutMs);
        }
    }
}
