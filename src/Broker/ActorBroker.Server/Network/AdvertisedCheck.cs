using System.Net.Sockets;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Network;

/// <summary>Finds advertised addresses that lead nowhere before a client does.</summary>
internal sealed class AdvertisedCheck(NetworkOptions network, ILogger logger, TimeProvider time, CancellationToken stopping)
{
    /// <summary>A DNS name or a load balancer may lead to a node only after the node is ready.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    private volatile List<(BoundListener Listener, string Error)> unreachable = [];

    /// <summary>Gets the addresses that were unreachable at the latest attempt.</summary>
    public IEnumerable<AddressFault> Faults =>
        from one in unreachable
        where !IsPublishedPort(one.Listener)
        select new AddressFault(one.Listener.Name, $"{new HostPort(one.Listener.AdvertisedHost, one.Listener.AdvertisedPort)}", one.Error);

    /// <summary>Logs the addresses that are unreachable, and keeps retrying them. Returns whether there are none.</summary>
    public async Task<bool> RunAsync(IReadOnlyList<BoundListener> listeners)
    {
        unreachable = network.CheckAdvertised ? await FindUnreachableAsync(listeners).ConfigureAwait(false) : [];
        foreach (var (listener, error) in unreachable)
        {
            NetworkTrace.AdvertisedUnreachable(logger, listener.Name, listener.AdvertisedHost, listener.AdvertisedPort, error);
        }

        _ = RetryAsync();
        return unreachable is [];
    }

    /// <summary>Returns whether the node runs in a container and advertises loopback, which then means the container's host.</summary>
    public static bool IsPublishedPort(BoundListener listener) =>
        listener.AdvertisedHost is "localhost" or "127.0.0.1" or "::1" && (File.Exists("/.dockerenv") || File.Exists("/run/.containerenv"));

    private async Task RetryAsync()
    {
        while (Faults.Any() && !stopping.IsCancellationRequested)
        {
            await Task.Delay(RetryInterval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            unreachable = await FindUnreachableAsync(unreachable.ConvertAll(static one => one.Listener)).ConfigureAwait(false);
        }
    }

    private async Task<List<(BoundListener, string)>> FindUnreachableAsync(IReadOnlyList<BoundListener> listeners)
    {
        var errors = await Task.WhenAll(listeners.Select(FindErrorAsync)).ConfigureAwait(false);
        return [.. listeners.Zip(errors).Where(static one => one.Second is not null).Select(static one => (one.First, one.Second!))];
    }

    /// <summary>Connects to the advertised address; null when that works, otherwise the reason why not.</summary>
    private async Task<string?> FindErrorAsync(BoundListener listener)
    {
        if (stopping.IsCancellationRequested)
        {
            return null;
        }

        var timeout = TimeSpan.FromMilliseconds(network.CheckAdvertisedTimeoutMs);
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limited.CancelAfter(timeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(listener.AdvertisedHost, listener.AdvertisedPort, limited.Token).ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException)
        {
            return stopping.IsCancellationRequested ? null : $"no response within {timeout.TotalSeconds:0.#} s";
        }
        catch (SocketException exception)
        {
            return exception.Message;
        }
    }
}
