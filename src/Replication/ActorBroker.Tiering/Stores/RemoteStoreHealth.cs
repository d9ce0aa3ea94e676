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
/// <param name="isInUse">Returns whether the catalog needs an object. Other objects may disappear at any time.</param>
internal sealed class RemoteStoreHealth(ILogger log, TimeProvider time, Func<string, bool> isInUse)
{
    private const int MaxDamagedObjects = 10;

    private readonly Lock gate = new();
    private readonly SortedDictionary<StoreAccess, (string Message, long Timestamp)> failures = [];
    private readonly List<(string Key, long Position, string Message)> damaged = [];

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

    /// <summary>Gets the errors for the first few corrupt or missing objects.</summary>
    public IReadOnlyList<string> Damaged
    {
        get
        {
            lock (gate)
            {
                damaged.RemoveAll(one => !isInUse(one.Key));
                return damaged.ConvertAll(static one => one.Message);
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

    public void OnDamaged(string key, long position, string message)
    {
        lock (gate)
        {
            if (isInUse(key) && Damaged.Count < MaxDamagedObjects && !damaged.Exists(one => one.Key == key))
            {
                damaged.Add((key, position, message));
                RemoteStoreTrace.Damaged(log, message);
            }
        }
    }

    /// <summary>Forgets the damage in a range that has been read successfully.</summary>
    public void OnIntact(string key, long position, long length)
    {
        lock (gate)
        {
            damaged.RemoveAll(one => one.Key == key && one.Position >= position && one.Position < position + length);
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
