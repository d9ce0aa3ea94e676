using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Mqtt.Core;

namespace ActorBroker.Mqtt.State;

/// <summary>The engine's access to the other nodes and to the service's own topics.</summary>
internal interface IMqttCluster
{
    /// <summary>Gets the ids of the unfenced brokers.</summary>
    IReadOnlyList<int> LiveNodes { get; }

    /// <summary>Gets whether this node serves clients.</summary>
    bool IsReady { get; }

    /// <summary>Returns whether a broker is unfenced, or has been silent so briefly that it may return with all its clients.</summary>
    bool IsMember(int node) => LiveNodes.Contains(node);

    /// <summary>Returns the leader of the session topic according to this node's metadata; null if there is none.</summary>
    (int Node, int Epoch)? FindCoordinator();

    /// <summary>Returns a state topic if this node leads it; otherwise null.</summary>
    IStateLog? TryLead(string topic);

    /// <summary>Reads the latest value of each key from a state topic's leader.</summary>
    /// <exception cref="IOException">The topic is unavailable.</exception>
    Task<Dictionary<string, byte[]>> ReadAsync(string topic);

    /// <summary>Opens a connection to a node's engine, and returns the sending side.</summary>
    INodeChannel Connect(int node, INodeChannel receiver);
}

/// <summary>A compacted topic during one leader epoch on this node. After an <see cref="IOException"/>, it must be opened again.</summary>
internal interface IStateLog
{
    bool IsLeader { get; }

    /// <summary>Reads the latest value of each key, including whatever earlier leaders may have written.</summary>
    Task<Dictionary<string, byte[]>> LoadAsync();

    /// <summary>Stores all the records or none, and completes when they are replicated. A null value deletes its key.</summary>
    Task AppendAsync(IReadOnlyDictionary<string, byte[]?> records);
}

/// <summary>The records of one append.</summary>
internal sealed class StateChanges
{
    private readonly Dictionary<string, byte[]?> records = [];

    public IReadOnlyDictionary<string, byte[]?> Records => records;

    public long Bytes { get; private set; }

    /// <summary>Returns null, and logs why, if a value is invalid.</summary>
    public static T? Decode<T>(EngineContext context, string topic, string key, byte[]? value, JsonTypeInfo<T> type, Func<T, bool> isValid)
        where T : class
    {
        try
        {
            return value is null ? null
                : JsonSerializer.Deserialize(value, type) is { } decoded && isValid(decoded) ? decoded
                : throw new JsonException("a field is missing or invalid");
        }
        catch (JsonException error)
        {
            context.Counters.InvalidRecords++;
            MqttTrace.InvalidState(context.Logger, MqttTrace.Quote(key), topic, error.Message);
            return null;
        }
    }

    public void Put<T>(string key, T value, JsonTypeInfo<T> type) => Set(key, JsonSerializer.SerializeToUtf8Bytes(value, type));

    public void Delete(string key) => Set(key, null);

    private void Set(string key, byte[]? value)
    {
        Bytes += (value?.Length ?? 0) + (records.TryGetValue(key, out var earlier) ? -(earlier?.Length ?? 0) : key.Length + 16);
        records[key] = value;
    }
}
