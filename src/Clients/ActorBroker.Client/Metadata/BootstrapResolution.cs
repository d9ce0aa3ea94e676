using System.Net.Sockets;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Limits how long a client waits for the first of its bootstrap names to resolve (KIP-909). Thread-safe.</summary>
internal sealed class BootstrapResolution(ClientOptions options)
{
    private volatile bool isPending = options.BootstrapResolveTimeoutMs > 0;
    private volatile KafkaException? finalError;
    private long deadline;

    /// <summary>Gets whether the timeout is set and no name has resolved yet.</summary>
    public bool IsPending => isPending;

    public void OnResolved() => isPending = false;

    /// <summary>Records a failed connection. Any failure other than a DNS error shows that the name has resolved.</summary>
    public void OnFailed(KafkaException error)
    {
        if (error.InnerException is not SocketException
            { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData or SocketError.NoRecovery })
        {
            OnResolved();
        }
    }

    /// <summary>Records that every address has failed. The first call starts the timeout.</summary>
    /// <exception cref="KafkaException">The timeout has expired.</exception>
    public void OnAllFailed(KafkaException lastError)
    {
        var now = Environment.TickCount64;
        Interlocked.CompareExchange(ref deadline, now + options.BootstrapResolveTimeoutMs, 0);
        if (isPending && now >= Volatile.Read(ref deadline))
        {
            finalError = lastError;
        }

        ThrowIfExpired();
    }

    public void ThrowIfExpired()
    {
        if (finalError is { } error)
        {
            throw new KafkaException(
                ErrorCode.InvalidConfig,
                $"Failed to resolve {options.BootstrapServers} within {options.BootstrapResolveTimeoutMs} ms. Check bootstrap.servers, "
                + "or raise bootstrap.resolve.timeout.ms.",
                error);
        }
    }
}
