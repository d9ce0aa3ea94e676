namespace ActorBroker.Streams;

/// <summary>The numbers that a task's operators commit with the offsets. Each is a stream time minus the operator's lag.</summary>
internal sealed class CommittedClocks
{
    private readonly Dictionary<string, long> lags = [];

    public Dictionary<string, long> Named { get; } = [];

    /// <summary>Gets the stream times that were loaded from the compact format, by the hash of their name.</summary>
    public Dictionary<uint, long> Hashed { get; } = [];

    /// <summary>Gets or sets the stream time of the clocks that the compact format did not list.</summary>
    public long? CommonTimeMs { get; set; }

    /// <summary>Gets the stream time of each clock, with the hash of its name.</summary>
    public IEnumerable<(uint Hash, long TimeMs)> Times =>
        Named.Select(clock => (HashOf(clock.Key), unchecked(clock.Value + lags.GetValueOrDefault(clock.Key))));

    /// <summary>Returns a clock's committed number, or null if it has none.</summary>
    public long? Load(string name, long lagMs = 0)
    {
        lags[name] = lagMs;
        return Named.TryGetValue(name, out var number) ? number
            : unchecked((Hashed.TryGetValue(HashOf(name), out var timeMs) ? timeMs : CommonTimeMs) - lagMs);
    }

    public void Save(string name, long number) => Named[name] = number;

    private static uint HashOf(string name) => (uint)Client.Murmur2.Hash(System.Text.Encoding.UTF8.GetBytes(name));
}
