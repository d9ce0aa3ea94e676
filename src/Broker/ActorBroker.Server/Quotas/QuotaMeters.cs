using System.Collections.Concurrent;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Server.Quotas;

/// <summary>
/// What the node counts for quotas. Who was silent for all windows is as good as new, so his counts are thrown away: memory follows those who are active, up to a limit at which those
/// who were silent longest are counted anew. Any thread.
/// </summary>
internal sealed class QuotaMeters(QuotaWindows windows, int most)
{
    /// <summary>Clients choose their ids: of a longer name only the beginning is kept, and a hash.</summary>
    private const int LongestName = 128;

    private readonly ConcurrentDictionary<Counted, QuotaMeter> meters = new();
    private readonly Lock sweeping = new();
    private int count;

    public int Count => Volatile.Read(ref count);

    public QuotaWindows Windows => windows;

    /// <summary>Where the doings of these are counted together.</summary>
    public QuotaMeter Find(QuotaKey key, string user, string clientId, MonotonicTime now)
    {
        var counted = new Counted(key, Shortened(user), Shortened(clientId));
        while (true)
        {
            if (meters.TryGetValue(counted, out var known) && !known.IsDropped)
            {
                return known;
            }

            if (Count >= most)
            {
                MakeRoom(now);
            }

            var fresh = new QuotaMeter(windows);
            fresh.TryAdd(0, double.MaxValue, now, out _, out _); // as if it had been used: it must not go before it is
            if (known is null ? meters.TryAdd(counted, fresh) : meters.TryUpdate(counted, fresh, known))
            {
                if (known is null)
                {
                    Interlocked.Increment(ref count);
                }

                return fresh;
            }
        }
    }

    /// <summary>Those who have most of one thing in a second.</summary>
    public IEnumerable<(string User, string ClientId, double Rate)> Largest(QuotaKey key, int most, MonotonicTime now) =>
        meters.Where(entry => entry.Key.Key == key).Select(entry => (entry.Key.User, entry.Key.ClientId, entry.Value.PerSecond(now))).OrderByDescending(static one => one.Item3).Take(most);

    /// <summary>Forgets those of whom nothing counts any more.</summary>
    public void Sweep(MonotonicTime now)
    {
        if (Count > 0 && now - MonotonicTime.Zero > windows.TotalMs)
        {
            Drop(now + -windows.TotalMs);
        }
    }

    private void MakeRoom(MonotonicTime now)
    {
        lock (sweeping)
        {
            if (Count < most)
            {
                return;
            }

            Sweep(now);
            if (Count > most * 3L / 4)
            {
                var used = meters.Values.Select(static meter => meter.LastUsed).Order().ToList();
                Drop(used[used.Count / 4]);
            }
        }
    }

    private void Drop(MonotonicTime silentSince)
    {
        foreach (var entry in meters)
        {
            if (entry.Value.TryDrop(silentSince) && meters.TryRemove(entry))
            {
                Interlocked.Decrement(ref count);
            }
        }
    }

    private static string Shortened(string name) =>
        name.Length <= LongestName ? name : $"{name.AsSpan(0, LongestName)} {name.Length} {name.GetHashCode(StringComparison.Ordinal)}";

    private readonly record struct Counted(QuotaKey Key, string User, string ClientId);
}
