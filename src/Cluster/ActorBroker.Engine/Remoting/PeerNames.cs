using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Engine.Remoting;

/// <summary>
/// Resolves the host names of other nodes, apart from any connection's timeout. A name has one lookup in progress at a time, and its last
/// good addresses are used when the name server is slow or fails. Thread-safe.
/// </summary>
internal sealed class PeerNames(Func<string, Task<IPAddress[]>> lookUp, TimeProvider time)
{
    /// <summary>How long a caller waits for fresh addresses if it has earlier ones, so that it finds a node that has moved.</summary>
    private static readonly TimeSpan SlowLookupThreshold = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan SlowLookup = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Name> names = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Gets the instance of this process, which outlasts a node's actor systems.</summary>
    public static PeerNames Shared { get; } = new(Dns.GetHostAddressesAsync, TimeProvider.System);

    /// <summary>Returns the addresses of a host without a lookup; null if none are known.</summary>
    public IPAddress[]? FindKnown(string host) => IPAddress.TryParse(host, out var ip) ? [ip] : names.GetValueOrDefault(host)?.Addresses;

    /// <param name="log">Gets a warning about a slow or failed lookup.</param>
    /// <exception cref="SocketException">The lookup has failed, and no earlier addresses apply.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, ILogger log)
    {
        if (IPAddress.TryParse(host, out var ip))
        {
            return [ip];
        }

        var name = names.GetOrAdd(host, static _ => new());
        Task lookup;
        lock (name)
        {
            lookup = name.Lookup = name.Lookup.IsCompleted ? Task.Run(() => RefreshAsync(host, name, log)) : name.Lookup;
        }

        var timeout = name.Addresses is null ? Timeout.InfiniteTimeSpan : name.IsSlow ? TimeSpan.Zero : SlowLookupThreshold;
        await lookup.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return name.Addresses ?? throw new SocketException((int)SocketError.HostNotFound, $"the DNS lookup of {host} failed: {name.Error}");
    }

    private async Task RefreshAsync(string host, Name name, ILogger log)
    {
        var startedAt = time.GetTimestamp();
        try
        {
            var found = await lookUp(host).ConfigureAwait(false);
            (name.Addresses, name.Error) = found is [] ? (null, "it has no address") : (found, (string?)null);
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            // Docker and Kubernetes remove the name of a stopped node, and may give its address to another one.
            var isGone = error is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData };
            (name.Addresses, name.Error) = (isGone ? null : name.Addresses, error.Message);
        }

        var elapsed = time.GetElapsedTime(startedAt);
        name.IsSlow = elapsed > SlowLookupThreshold;
        if ((name.Error is null && elapsed < SlowLookup) || (name.WarnedAt is { } at && time.GetElapsedTime(at) < WarningInterval))
        {
            return;
        }

        name.WarnedAt = time.GetTimestamp();
        var result = name.Error is null ? $"took {elapsed.TotalSeconds:0.0} s" : $"failed: {name.Error}";
        EngineTrace.DnsProblem(log, host, result, name.Addresses is [var last, ..] ? $"the last known address, {last}" : "no address");
    }

    private sealed class Name
    {
        public volatile IPAddress[]? Addresses;
        public volatile string? Error;
        public volatile bool IsSlow;

        public Task Lookup { get; set; } = Task.CompletedTask;

        public long? WarnedAt { get; set; }
    }
}
