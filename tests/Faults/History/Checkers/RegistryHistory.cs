namespace ActorBroker.FaultHarness.Checkers;

/// <summary>A version of a subject, as a node acknowledged or listed it.</summary>
internal sealed record SeenVersion(string Subject, int Version, int Id, string Schema);

/// <summary>Everything that the registry has told its clients, and the contradictions in it. This class is thread-safe.</summary>
internal sealed class RegistryHistory
{
    private readonly Lock gate = new();
    private readonly Dictionary<int, string> schemas = [];
    private readonly Dictionary<string, int> ids = [];
    private readonly Dictionary<(string Subject, int Version), SeenVersion> versions = [];
    private readonly Dictionary<(string Subject, int Id), int> numbers = [];
    private readonly List<string> anomalies = [];

    public string[] GetAnomalies()
    {
        lock (gate)
        {
            return [.. anomalies];
        }
    }

    /// <summary>Returns the versions that every node must list from now on.</summary>
    public SeenVersion[] GetVersions()
    {
        lock (gate)
        {
            return [.. versions.Values];
        }
    }

    /// <summary>Records an id, which must never belong to another schema, even after a permanent deletion.</summary>
    public void AddId(int id, string schema) => Pin(schemas, id, schema, "id");

    /// <summary>Records a version that is never deleted.</summary>
    public void Add(SeenVersion seen)
    {
        AddId(seen.Id, seen.Schema);
        Pin(ids, seen.Schema, seen.Id, "the id of");
        Pin(versions, (seen.Subject, seen.Version), seen, "version");
        Pin(numbers, (seen.Subject, seen.Id), seen.Version, "the version of");
    }

    /// <param name="expected">The result of <see cref="GetVersions"/> before the listing began.</param>
    public void AddListing(int node, SeenVersion[] expected, List<SeenVersion> listed)
    {
        listed.ForEach(Add);
        foreach (var missing in expected.Except(listed))
        {
            AddAnomaly($"node {node} has lost {missing}");
        }
    }

    private void AddAnomaly(string anomaly)
    {
        lock (gate)
        {
            anomalies.Add(anomaly);
        }
    }

    private void Pin<TKey, TValue>(Dictionary<TKey, TValue> known, TKey key, TValue value, string what)
        where TKey : notnull
        where TValue : IEquatable<TValue>
    {
        lock (gate)
        {
            if (!known.TryAdd(key, value) && !known[key].Equals(value))
            {
                anomalies.Add($"{what} {key} changed from {known[key]} to {value}");
            }
        }
    }
}
