using Microsoft.Extensions.Logging;

namespace ActorBroker.Tiering.Stores;

/// <summary>The kinds of request. Permissions or a full disk can make one kind fail while the others succeed.</summary>
internal enum StoreAccess
{
    List,
    Write,
    Read,
    Delete,
}

/// <summary>Tracks the store's failures for <c>doctor</c>, the metrics and the log. Thread-safe.</summary>
internal sealed class RemoteStoreHealth(ILogger log, TimeProvider time)
{
    private const int MaxDamagedObjects = 10;

    private readonly Lock gate = new();
    private readonly SortedDictionary<StoreAccess, (string Message, long Timestamp)> failures = [];
    private readonly Dictionary<string, string> damaged = [];

    /// <summary>Gets why the store is unavailable, or null if the latest request of each kind succeeded.</summary>
    public string? Failure
    {
        get
        {
            lock (gate)
            {
                return failures.Values.FirstOrDefault().Message;
            }
        }
    }

    /// <summary>Gets the errors for the first few corrupt or missing objects, by key.</summary>
    public IReadOnlyDictionary<string, string> Damaged
    {
        get
        {
            lock (gate)
            {
                return damaged.ToDictionary();
            }
        }
    }

    public void OnFailure(StoreAccess access, string message)
    {
        lock (gate)
        {
            if (failures.Count == 0)
            {
                RemoteStoreTrace.Unavailable(log, message);
            }

            failures[access] = (message, time.GetTimestamp());
        }
    }

    public void OnSuccess(StoreAccess access)
    {
        lock (gate)
        {
            if (failures.ContainsKey(access))
            {
                // The periodic probe lists. If that failed too, the whole store was down.
                Clear(kind => kind == access || access == StoreAccess.List);
            }
        }
    }

    /// <summary>Forgets failures that have not been retried, for example because the consumer has left.</summary>
    public void Expire(TimeSpan age)
    {
        lock (gate)
        {
            Clear(kind => time.GetElapsedTime(failures[kind].Timestamp) > age);
        }
    }

    public void OnDamaged(string key, string message)
    {
        lock (gate)
        {
            if (damaged.Count < MaxDamagedObjects && damaged.TryAdd(key, message))
            {
                RemoteStoreTrace.Damaged(log, message);
            }
        }
    }

    /// <summary>Forgets an object that has been repaired or deleted.</summary>
    public void ForgetDamage(string key)
    {
        lock (gate)
        {
            damaged.Remove(key);
        }
    }

    private void Clear(Func<StoreAccess, bool> isResolved)
    {
        var resolved = failures.Keys.Where(isResolved).ToList();
        resolved.ForEach(kind => failures.Remove(kind));
        if (resolved.Count > 0 && failures.Count == 0)
        {
            RemoteStoreTrace.Available(log);
        }
    }
}
