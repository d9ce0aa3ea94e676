namespace ActorBroker.Services.Runtime.Access;

/// <summary>Limits password attempts per minute, for each address and in total. A successful attempt does not count.</summary>
internal sealed class LoginLimit(TimeProvider time, int maxPerAddress = 10)
{
    private const long AddressesAtLimit = 20;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, int> attempts = [];
    private long started = time.GetTimestamp();
    private int total;

    /// <exception cref="ServiceException">The limit is reached.</exception>
    public void ThrowIfReached(string address)
    {
        lock (gate)
        {
            if (time.GetElapsedTime(started) >= Window)
            {
                (started, total) = (time.GetTimestamp(), 0);
                attempts.Clear();
            }

            if (attempts.GetValueOrDefault(address) >= maxPerAddress || total >= maxPerAddress * AddressesAtLimit)
            {
                throw new ServiceException(
                    429, "TOO_MANY_LOGINS", "Too many failed logins (http.max-failed-logins). Try again in a minute.");
            }
        }
    }

    /// <summary>Counts an attempt.</summary>
    /// <exception cref="ServiceException">The limit is reached.</exception>
    public void Enter(string address)
    {
        lock (gate)
        {
            ThrowIfReached(address);
            attempts[address] = attempts.GetValueOrDefault(address) + 1;
            total++;
        }
    }

    public void Succeeded(string address)
    {
        lock (gate)
        {
            if (attempts.TryGetValue(address, out var before) && before > 0)
            {
                attempts[address] = before - 1;
                total--;
            }
        }
    }
}
