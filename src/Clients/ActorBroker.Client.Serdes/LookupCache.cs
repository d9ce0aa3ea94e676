using System.Collections.Concurrent;

namespace ActorBroker.Client.Serdes;

/// <summary>A bounded cache in which concurrent callers share one request. Failures and nulls are not cached.</summary>
/// <param name="refreshMs">The age at which a value is reloaded in the background; null for never.</param>
internal sealed class LookupCache<TKey, TValue>(Func<TKey, Task<TValue>> load, int? refreshMs = null)
    where TKey : notnull
{
    private const int MaxEntries = 1_000;

    private readonly ConcurrentDictionary<TKey, Entry> entries = [];

    public bool HasValue(TKey key) =>
        entries.TryGetValue(key, out var entry) && entry.Load.Value is { IsCompletedSuccessfully: true, Result: not null };

    public async ValueTask<TValue> GetAsync(TKey key, CancellationToken cancellation)
    {
        if (!entries.TryGetValue(key, out var entry) || entry.IsFailed)
        {
            entry = Replace(key, entry);
        }
        else if (Environment.TickCount64 - entry.CreatedMs >= refreshMs && entries.TryUpdate(key, new Entry(entry.Load), entry))
        {
            _ = RefreshAsync(key);
        }

        // The request itself is not cancelled, because other callers may be waiting for it.
        return await entry.Load.Value.WaitAsync(cancellation).ConfigureAwait(false);
    }

    private Entry Replace(TKey key, Entry? failed)
    {
        if (failed is not null)
        {
            entries.TryRemove(KeyValuePair.Create(key, failed));
        }

        while (entries.Count >= MaxEntries)
        {
            entries.TryRemove(entries.MinBy(static pair => pair.Value.CreatedMs));
        }

        return entries.GetOrAdd(key, new Entry(new(() => load(key))));
    }

    /// <summary>Keeps the old value while the registry is unavailable. Any other failure sends the next caller to the registry.</summary>
    private async Task RefreshAsync(TKey key)
    {
        var request = load(key);
        await ((Task)request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (request.Exception?.InnerException is not SchemaRegistryException { IsRetriable: true })
        {
            entries[key] = new Entry(new(request));
        }
    }

    private sealed class Entry(Lazy<Task<TValue>> load)
    {
        public Lazy<Task<TValue>> Load => load;

        public bool IsFailed => load.Value is { IsCompleted: true } task && (!task.IsCompletedSuccessfully || task.Result is null);

        public long CreatedMs { get; } = Environment.TickCount64;
    }
}
