using System.Net;
using ActorBroker.Model;
using ActorBroker.Model.Access;
using ActorBroker.Model.Services;

namespace ActorBroker.Http.Hosting;

/// <summary>Shares a service's callers between requests, and closes the clients of idle callers.</summary>
/// <param name="close">Disposes a caller without throwing.</param>
internal sealed class CallerPool(ServiceContext context, Func<IAsyncDisposable, Task> close) : IAsyncDisposable
{
    /// <summary>Further clients of a user at an address share a caller without a name, so that they cannot fill the pool.</summary>
    private const int MaxNamedClients = 4;

    private readonly Lock gate = new();
    private readonly Dictionary<CallerIdentity, PooledCaller> callers = [];
    private ITimer? sweep;
    private bool isDisposed;

    /// <exception cref="ServiceException">The pool is full, and every caller has a request in progress (429).</exception>
    public PooledCaller Rent(string principal, PrincipalGroups groups, IPAddress address, CallerOrigin? origin = null)
    {
        var key = new CallerIdentity(principal, address) { Groups = groups, Origin = origin };
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            if (origin is not null && !callers.ContainsKey(key) && CountCallers(principal, address) >= MaxNamedClients)
            {
                key = key with { Origin = origin with { ClientId = null } };
            }

            if (!callers.TryGetValue(key, out var entry))
            {
                if (callers.Count >= context.Options.Http.MaxCallers)
                {
                    Evict(Idle().MinBy(static idle => idle.LastUsedMs) ?? throw new ServiceException(
                        429, "TOO_MANY_CALLERS", $"{callers.Count} other callers have requests in progress (http.max-callers)."));
                }

                var interval = TimeSpan.FromMilliseconds(context.Options.Http.IdleTimeoutMs / 2);
                sweep ??= context.Time.CreateTimer(_ => EvictIdle(), null, interval, interval);
                callers[key] = entry = new PooledCaller(context.CreateCaller(key, null));
            }

            entry.Requests++;
            return entry;
        }
    }

    public void Return(PooledCaller entry)
    {
        lock (gate)
        {
            entry.Requests--;
            entry.LastUsedMs = context.Time.NowMs();
        }
    }

    public ValueTask DisposeAsync()
    {
        Caller[] remaining;
        lock (gate)
        {
            isDisposed = true;
            sweep?.Dispose();
            remaining = [.. callers.Values.Select(static entry => entry.Caller)];
            callers.Clear();
        }

        return new(Task.WhenAll(remaining.Select(close)));
    }

    private int CountCallers(string principal, IPAddress address) =>
        callers.Keys.Count(key => key.Principal == principal && key.Address.Equals(address));

    private void EvictIdle()
    {
        lock (gate)
        {
            Idle().Where(entry => context.Time.NowMs() - entry.LastUsedMs > context.Options.Http.IdleTimeoutMs).ToList().ForEach(Evict);
        }
    }

    private IEnumerable<PooledCaller> Idle() => callers.Values.Where(static entry => entry.Requests == 0);

    private void Evict(PooledCaller entry)
    {
        callers.Remove(entry.Caller.Identity with { Listener = null });
        _ = Task.Run(() => close(entry.Caller));
    }
}

/// <summary>A caller and its usage, which the pool's lock guards.</summary>
internal sealed class PooledCaller(Caller caller)
{
    public Caller Caller => caller;

    public int Requests { get; set; }

    public long LastUsedMs { get; set; }
}
