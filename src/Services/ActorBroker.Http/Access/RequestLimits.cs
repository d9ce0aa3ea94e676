using System.Net;
using System.Runtime.InteropServices;
using ActorBroker.Http.Connections;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Http.Access;

/// <summary>Enforces the limits that span requests: connections, request rate and memory for bodies.</summary>
internal sealed class RequestLimits(HttpOptions options, TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly Dictionary<IPAddress, int> requests = [];
    private long windowEndMs;
    private long bufferedBytes;
    private int streams;

    public long BufferedBytes => Volatile.Read(ref bufferedBytes);

    /// <summary>Counts the start or end of an HTTP/2 request. Many share a connection, so they need a separate limit.</summary>
    public void CountStream(string protocol, int change)
    {
        if (HttpProtocol.IsHttp2(protocol))
        {
            Interlocked.Add(ref streams, change);
        }
    }

    /// <exception cref="ServiceException">There are too many connections or requests (429).</exception>
    public void Admit(HttpPeer peer, string protocol)
    {
        if (peer.Shortage is { } shortage)
        {
            throw new ServiceException(429, "TOO_MANY_CONNECTIONS", $"The connection is refused: {shortage}.");
        }

        if (peer.IsOverLimit)
        {
            throw new ServiceException(
                429, "TOO_MANY_CONNECTIONS", $"The node already has {options.MaxConnections} HTTP connections (http.max-connections).");
        }

        if (Volatile.Read(ref streams) > options.MaxConnections && HttpProtocol.IsHttp2(protocol))
        {
            throw new ServiceException(
                429, "TOO_MANY_REQUESTS", $"The node already has {options.MaxConnections} open HTTP/2 requests (http.max-connections).");
        }

        if (options.MaxRequestRate > 0 && Count(peer.Address) > options.MaxRequestRate)
        {
            throw new ServiceException(
                429, "TOO_MANY_REQUESTS", $"{peer.Address} exceeded {options.MaxRequestRate} requests per second (http.max-request-rate).");
        }
    }

    /// <summary>Grows a body's reservation. The only body in progress always fits.</summary>
    /// <exception cref="ServiceException">The body is too large (413), or all bodies together are (429).</exception>
    public void Reserve(long reservedBytes, long totalBytes)
    {
        if (totalBytes > options.MaxBodyBytes)
        {
            throw BodyTooLarge();
        }

        if (Interlocked.Add(ref bufferedBytes, totalBytes - reservedBytes) > Math.Max(options.MaxBufferedBytes, totalBytes))
        {
            Release(totalBytes - reservedBytes);
            throw new ServiceException(
                429, "TOO_MANY_REQUESTS",
                $"The request bodies in progress exceed {options.MaxBufferedBytes} bytes (http.max-buffered-size).");
        }
    }

    public void Release(long bytes) => Interlocked.Add(ref bufferedBytes, -bytes);

    public ServiceException BodyTooLarge() =>
        new(413, "BAD_INPUT", $"The request body is too large: the limit is {options.MaxBodyBytes} bytes (http.max-body-size).");

    public ServiceException BodyTooSlow() =>
        new(408, "BAD_INPUT", $"The request body arrived at less than {options.MinDataRate} bytes per second (http.min-data-rate).");

    private int Count(IPAddress address)
    {
        lock (gate)
        {
            if (time.NowMs() >= windowEndMs)
            {
                windowEndMs = time.NowMs() + 1000;
                requests.Clear();
            }

            return ++CollectionsMarshal.GetValueRefOrAddDefault(requests, address, out _);
        }
    }
}
