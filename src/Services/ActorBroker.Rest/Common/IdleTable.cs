using ActorBroker.Model;

namespace ActorBroker.Rest.Common;

/// <summary>Holds objects that outlive a request, and disposes those that are no longer used. This class is thread-safe.</summary>
internal sealed class IdleTable<TKey, TValue>(RestNode node)
    where TKey : notnull
    where TValue : class, IAsyncDisposable
{
    private readonly Dictionary<TKey, Lease> entries = [];
    private readonly Lock gate = new();

    /// <summary>Returns an entry, or null if it is missing and there is no factory. It does not expire while it is leased.</summary>
    public Lease? Use(TKey key, Func<TValue>? create = null)
    {
        lock (gate)
        {
            if (!entries.TryGetValue(key, out var entry) && create is not null)
            {
                entries[key] = entry = new Lease(create(), node.Time);
            }

            return entry?.Enter();
        }
    }

    public Lease? Find(Func<TKey, TValue, bool> matches)
    {
        lock (gate)
        {
            return entries.FirstOrDefault(entry => matches(entry.Key, entry.Value.Value)).Value?.Enter();
        }
    }

    /// <summary>Checks for an entry without renewing it.</summary>
    public bool Contains(TKey key)
    {
        lock (gate)
        {
            return entries.ContainsKey(key);
        }
    }

    public Task RemoveAsync(TValue value) => RemoveAllAsync(entry => entry.Value == value);

    public Task ExpireAsync(int idleMs) => RemoveAllAsync(entry => entry.IsIdleFor(idleMs));

    public Task CloseAsync() => RemoveAllAsync(static _ => true);

    private Task RemoveAllAsync(Func<Lease, bool> matches)
    {
        List<KeyValuePair<TKey, Lease>> removed;
        lock (gate)
        {
            removed = [.. entries.Where(entry => matches(entry.Value))];
            removed.ForEach(entry => entries.Remove(entry.Key));
        }

        return Task.WhenAll(removed.Select(static entry => entry.Value.Value.DisposeAsync().AsTask()));
    }

    /// <summary>An entry. Each user disposes it once.</summary>
    internal sealed class Lease(TValue value, TimeProvider time) : IDisposable
    {
        private int users;
        private long lastUsed;

        public TValue Value => value;

        public Lease Enter()
        {
            Interlocked.Increment(ref users);
            return this;
        }

        public bool IsIdleFor(int ms) => Volatile.Read(ref users) == 0 && time.NowMs() - Volatile.Read(ref lastUsed) >= ms;

        public void Dispose()
        {
            Volatile.Write(ref lastUsed, time.NowMs());
            Interlocked.Decrement(ref users);
        }
    }
}
