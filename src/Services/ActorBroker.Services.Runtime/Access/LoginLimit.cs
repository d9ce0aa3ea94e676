namespace ActorBroker.Services.Runtime.Access;

/// <summary>Limits the wrong passwords for each user per minute. One user's failures never reject another.</summary>
internal sealed class LoginLimit(TimeProvider time, int maxPerAddress = 10)
{
    private const long AddressesAtLimit = 20;

    /// <summary>More than a node can hash passwords for in a minute.</summary>
    private const int MaxCounts = 300_000;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FailureDelay = TimeSpan.FromMilliseconds(500);

    private readonly Lock gate = new();
    private Dictionary<(string? Address, int? User), int> attempts = [];
    private long started = time.GetTimestamp();

    /// <exception cref="ServiceException">The user has reached the limit at this address, or at all addresses together.</exception>
    public void ThrowIfReached(string address, string user)
    {
        lock (gate)
        {
            if (time.GetElapsedTime(started) >= Window)
            {
                (started, attempts) = (time.GetTimestamp(), []);
            }

            if (attempts.GetValueOrDefault((address, HashOf(user))) >= maxPerAddress
                || attempts.GetValueOrDefault((null, HashOf(user))) >= maxPerAddress * AddressesAtLimit)
            {
                throw new ServiceException(
                    429, "TOO_MANY_LOGINS", "Too many failed logins of this user (http.max-failed-logins). Try again in a minute.");
            }
        }
    }

    /// <summary>Counts an attempt.</summary>
    /// <inheritdoc cref="ThrowIfReached"/>
    public void Enter(string address, string user)
    {
        lock (gate)
        {
            ThrowIfReached(address, user);
            Add(address, user, +1);
        }
    }

    /// <summary>Takes back an attempt.</summary>
    public void Succeeded(string address, string user)
    {
        lock (gate)
        {
            Add(address, user, -1);
        }
    }

    /// <summary>Delays a response if its address has failed for many users.</summary>
    public Task SlowDownAsync(string address)
    {
        lock (gate)
        {
            return attempts.GetValueOrDefault((address, null)) > maxPerAddress ? Task.Delay(FailureDelay, time) : Task.CompletedTask;
        }
    }

    /// <summary>A name can be as long as a request. The hash is seeded for each process.</summary>
    private static int HashOf(string user) => user.GetHashCode(StringComparison.Ordinal);

    private void Add(string address, string user, int change)
    {
        foreach (var key in (ReadOnlySpan<(string?, int?)>)[(address, HashOf(user)), (null, HashOf(user)), (address, null)])
        {
            if (attempts.TryGetValue(key, out var count) || attempts.Count < MaxCounts)
            {
                attempts[key] = Math.Max(0, count + change);
            }
        }
    }
}
