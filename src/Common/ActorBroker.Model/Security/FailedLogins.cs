namespace ActorBroker.Model.Security;

/// <summary>Counts a node's wrong passwords per minute, on all its ports. This class is thread-safe.</summary>
internal sealed class FailedLogins(TimeProvider time, int maxPerAddress)
{
    private const long AddressesAtLimit = 20;

    /// <summary>More than a node can hash passwords for in a minute.</summary>
    private const int MaxCounts = 300_000;

    private const int MaxKnownClients = 50_000;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();

    /// <summary>The version of the first password that a user has proved from an address.</summary>
    private readonly Dictionary<(string Address, string User), int> proved = [];

    private Dictionary<(string? Address, int? User), int> attempts = [];
    private long started = time.GetTimestamp();

    /// <summary>Gets a function whose result changes with a user's password. A new password starts without failures.</summary>
    public Func<string, int> VersionOf { private get; init; } = static _ => 0;

    /// <summary>Returns whether a user has reached the limit at an address.</summary>
    public bool IsReached(string address, string user) => Add((address, HashOf(user)), 0) >= maxPerAddress;

    public bool IsReachedEverywhere(string user) => Add((null, HashOf(user)), 0) >= maxPerAddress * AddressesAtLimit;

    /// <summary>Returns whether an address has failed often, for any users.</summary>
    public bool IsSuspect(string address) => Add((address, null), 0) > maxPerAddress;

    /// <summary>Counts a guess against all limits, or takes it back.</summary>
    public void Count(string address, string user, int change)
    {
        Add((address, HashOf(user)), change);
        Add((null, HashOf(user)), change);
        Add((address, null), change);
    }

    /// <summary>Counts a failure of a Kafka client. Those retry forever, so they must not lock their user out of other addresses.</summary>
    /// <param name="passwordHash">Null if the mechanism hides the password. Otherwise a repeated password counts once.</param>
    public void CountAt(string address, string user, int? passwordHash)
    {
        if (passwordHash is null ? IsHiddenGuess(address, user) : Add((address, HashCode.Combine(user, passwordHash)), 1) <= 1)
        {
            Add((address, HashOf(user)), 1);
        }
    }

    /// <summary>Notes a login with a mechanism that hides the password.</summary>
    public void NoteProof(string address, string user)
    {
        var version = VersionOf(user);
        lock (gate)
        {
            if (proved.TryAdd((address, user), version) && proved.Count > MaxKnownClients)
            {
                proved.Clear();
            }
        }
    }

    /// <summary>
    /// SCRAM cannot tell an outdated password from a guess. An address that has proved an earlier password probably has a client that
    /// still uses it, so it gets the limit of all addresses together.
    /// </summary>
    private bool IsHiddenGuess(string address, string user)
    {
        var version = VersionOf(user);
        lock (gate)
        {
            return proved.GetValueOrDefault((address, user), version) == version
                || Add((address, HashCode.Combine(user, version, nameof(proved))), 1) % AddressesAtLimit == 0;
        }
    }

    /// <summary>A name can be as long as a request. The hash is seeded for each process.</summary>
    private int HashOf(string user) => HashCode.Combine(user, VersionOf(user));

    private int Add((string?, int?) key, int change)
    {
        lock (gate)
        {
            if (time.GetElapsedTime(started) >= Window)
            {
                (started, attempts) = (time.GetTimestamp(), []);
            }

            return (attempts.TryGetValue(key, out var count) || attempts.Count < MaxCounts) && change != 0
                ? attempts[key] = Math.Max(0, count + change)
                : count;
        }
    }
}
