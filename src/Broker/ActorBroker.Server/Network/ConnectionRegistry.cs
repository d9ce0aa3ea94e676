using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;

namespace ActorBroker.Server.Network;

/// <summary>All open connections of the node, and who may open more.</summary>
/// <param name="current">The limits as they are now: they may be changed at run time. They hold for new connections.</param>
internal sealed class ConnectionRegistry(Func<LimitOptions> current)
{
    private static readonly TimeSpan LimitLookInterval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly HashSet<KafkaConnection> open = [];
    private readonly Dictionary<IPAddress, int> byAddress = [];
    private readonly Dictionary<string, int> byListener = [];
    private volatile Overrides overrides = new(current().MaxConnectionsPerIpOverrides, Resolve(current().MaxConnectionsPerIpOverrides));
    private TaskCompletionSource? empty;
    private TaskCompletionSource? dismissed;
    private int admitted;
    private long lastId;

    public int Count
    {
        get
        {
            lock (gate)
            {
                return open.Count;
            }
        }
    }

    public long NextId() => Interlocked.Increment(ref lastId);

    /// <summary>Counts a connection; false, with the limit and its setting, when there are already as many as allowed.</summary>
    public bool TryAdmit(IPAddress address, string listener, out int limit, [NotNullWhen(false)] out string? setting, bool isNode = false)
    {
        var limits = current();
        var exceptions = LimitsOfAddresses(limits);
        lock (gate)
        {
            var fromAddress = byAddress.GetValueOrDefault(address);
            limit = limits.MaxConnections;
            if (admitted >= limit && !isNode)
            {
                setting = "max.connections";
                return false;
            }

            limit = exceptions.GetValueOrDefault(address, limits.MaxConnectionsPerIp);
            if (fromAddress >= limit && !isNode)
            {
                setting = "max.connections.per.ip";
                return false;
            }

            admitted++;
            byAddress[address] = fromAddress + 1;
            byListener[listener] = byListener.GetValueOrDefault(listener) + 1;
            setting = null;
            return true;
        }
    }

    /// <summary>Undoes <see cref="TryAdmit"/>.</summary>
    public void Dismiss(IPAddress address, string listener)
    {
        TaskCompletionSource? dismissed;
        lock (gate)
        {
            dismissed = this.dismissed;
            this.dismissed = null;
            admitted--;
            byListener[listener]--;
            if (--byAddress[address] == 0)
            {
                byAddress.Remove(address);
            }
        }

        dismissed?.TrySetResult();
    }

    /// <summary>Waits while a listener has as many connections as it may have.</summary>
    /// <param name="onFull">Hears of it once, with the limit.</param>
    public async ValueTask WhenRoomAsync(string listener, Action<int> onFull, TimeProvider time, CancellationToken stop)
    {
        var isTold = false;
        while (current().MaxConnectionsPerListener.TryGetValue(listener, out var limit))
        {
            Task next;
            lock (gate)
            {
                if (byListener.GetValueOrDefault(listener) < limit)
                {
                    return;
                }

                dismissed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                next = dismissed.Task;
            }

            if (!isTold)
            {
                onFull(limit);
                isTold = true;
            }

            // The limit may be raised meanwhile.
            await next.WaitAsync(LimitLookInterval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
        }
    }

    public void Add(KafkaConnection connection)
    {
        lock (gate)
        {
            open.Add(connection);
        }
    }

    public void Remove(KafkaConnection connection)
    {
        TaskCompletionSource? empty = null;
        lock (gate)
        {
            open.Remove(connection);
            if (open.Count == 0)
            {
                empty = this.empty;
            }
        }

        empty?.TrySetResult();
    }

    public List<KafkaConnection> Snapshot()
    {
        lock (gate)
        {
            return [.. open];
        }
    }

    /// <summary>Completes when no connection is open; after the last <see cref="Add"/>.</summary>
    public Task WhenEmptyAsync()
    {
        lock (gate)
        {
            if (open.Count == 0)
            {
                return Task.CompletedTask;
            }

            empty ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return empty.Task;
        }
    }

    /// <summary>Those of single addresses. When others are set, they hold as soon as their names are resolved: nobody waits for that to be let in.</summary>
    private Dictionary<IPAddress, int> LimitsOfAddresses(LimitOptions limits)
    {
        var known = overrides;
        if (!ReferenceEquals(known.Of, limits.MaxConnectionsPerIpOverrides))
        {
            overrides = new Overrides(limits.MaxConnectionsPerIpOverrides, known.ByAddress);
            ThreadPool.UnsafeQueueUserWorkItem(
                static (state) =>
                {
                    var resolved = new Overrides(state.Latest, Resolve(state.Latest));
                    if (ReferenceEquals(state.Registry.overrides.Of, state.Latest))
                    {
                        state.Registry.overrides = resolved;
                    }
                },
                (Registry: this, Latest: limits.MaxConnectionsPerIpOverrides),
                preferLocal: false);
        }

        return known.ByAddress;
    }

    private static Dictionary<IPAddress, int> Resolve(IReadOnlyDictionary<string, int> limits)
    {
        var resolved = new Dictionary<IPAddress, int>();
        foreach (var (host, limit) in limits)
        {
            foreach (var address in IPAddress.TryParse(host, out var literal) ? [literal] : AddressesOf(host))
            {
                resolved[address] = limit;
            }
        }

        return resolved;
    }

    /// <summary>None for a name that nobody knows: a limit for it limits nobody.</summary>
    private static IPAddress[] AddressesOf(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        catch (SocketException)
        {
            return [];
        }
    }

    /// <param name="Of">The setting that it is made of.</param>
    private sealed record Overrides(IReadOnlyDictionary<string, int> Of, Dictionary<IPAddress, int> ByAddress);
}
