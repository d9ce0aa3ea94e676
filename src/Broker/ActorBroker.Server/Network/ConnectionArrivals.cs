using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Server.Network;

/// <summary>
/// How fast connections may come (KIP-612). Above the rate of the node or of a listener the next ones are accepted later. A connection above its address's quota is kept for a while, so that its client does not try
/// again at once, and then closed; the other rates do not count it.
/// </summary>
internal sealed class ConnectionArrivals(NodeQuotas quotas, Func<LimitOptions> limits, PauseQueue pauses, NetworkMetrics metrics, TimeProvider time)
{
    /// <summary>More are closed at once.</summary>
    private const int MostKept = 1_000;

    private readonly QuotaWindows windows = quotas.Meters.Windows;
    private readonly QuotaMeter all = new(quotas.Meters.Windows);
    private readonly ConcurrentDictionary<string, QuotaMeter> listeners = new();
    private int delayed;

    /// <summary>Connections that wait to come in.</summary>
    public int Delayed => Volatile.Read(ref delayed);

    /// <summary>Waits until a connection may come in; false when it may not, and is taken care of.</summary>
    public async ValueTask<bool> EnterAsync(Socket socket, IPAddress address, string listener, CancellationToken stop)
    {
        var now = MonotonicTime.Of(time);
        if (quotas.Addresses?.LimitOf(address) is { } limit && !TryCount(address, limit, now, out var keptMs))
        {
            metrics.ConnectionThrottled("ip", keptMs);
            if (pauses.Count < MostKept)
            {
                pauses.Add(new KeptSocket(socket), now + keptMs);
            }
            else
            {
                socket.Dispose();
            }

            return false;
        }

        var options = limits();
        var delayMs = options.MaxConnectionCreationRate == int.MaxValue ? 0 : DelayOf(all, options.MaxConnectionCreationRate, now);
        if (options.MaxConnectionCreationRatePerListener.TryGetValue(listener, out var rate))
        {
            delayMs = Math.Max(delayMs, DelayOf(listeners.GetOrAdd(listener, _ => new QuotaMeter(windows)), rate, now));
        }

        if (delayMs > 0)
        {
            metrics.ConnectionThrottled("listener", delayMs);
            Interlocked.Increment(ref delayed);
            try
            {
                await Task.Delay(TimeSpan.FromMilliseconds(delayMs), time, stop).ConfigureAwait(false);
            }
            finally
            {
                Interlocked.Decrement(ref delayed);
            }
        }

        return true;
    }

    /// <summary>Counts a connection against its address's quota alone, and returns whether it is within that.</summary>
    public bool TryEnter(IPAddress address)
    {
        if (quotas.Addresses?.LimitOf(address) is not { } limit || TryCount(address, limit, MonotonicTime.Of(time), out var throttleMs))
        {
            return true;
        }

        metrics.ConnectionThrottled("ip", throttleMs);
        return false;
    }

    private bool TryCount(IPAddress address, double limit, MonotonicTime now, out int throttleMs)
    {
        var name = address.ToString();
        while (true)
        {
            var meter = quotas.Meters.Find(QuotaKey.ConnectionCreationRate, name, "", now);
            if (meter.TryAdd(1, limit, now, out throttleMs, out _))
            {
                throttleMs = Math.Min(throttleMs, windows.SizeMs);
                if (throttleMs > 0)
                {
                    meter.TryAdd(-1, limit, now, out _, out _);
                }

                return throttleMs == 0;
            }
        }
    }

    /// <summary>At most a window: the next one may have to wait again.</summary>
    private int DelayOf(QuotaMeter meter, int rate, MonotonicTime now)
    {
        meter.TryAdd(1, rate, now, out var throttleMs, out _);
        return Math.Min(throttleMs, windows.SizeMs);
    }

    private sealed class KeptSocket(Socket socket) : IPaused
    {
        public void Resume() => socket.Dispose();
    }
}
