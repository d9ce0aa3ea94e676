using ActorBroker.Model.Budgets;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Retained;

/// <summary>The last retained message of each topic. Every node derives them from a stored snapshot and the records after it.</summary>
/// <remarks>Only the engine changes them. Any actor may find and match them, and may be behind the engine in the logs.</remarks>
internal sealed class RetainedMessages(EngineContext context)
{
    /// <summary>The key of the snapshot's offsets. It is not a valid topic name.</summary>
    public const string MarksKey = "#offsets";

    /// <summary>The objects of a message and of its topic.</summary>
    private const int EntryBytes = 600;

    private readonly Lock gate = new();
    private readonly TopicTree<MqttMessage> byTopic = new();
    private readonly Dictionary<StreamOffset, MqttMessage> byPosition = [];

    public MemoryLease Memory { get; } = context.Memory.Lease(null, MemoryUse.Retained);

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    public IEnumerable<MqttMessage> All => byPosition.Values;

    /// <summary>Gets or sets the topics that have changed since they were stored; null if this node does not store them.</summary>
    public HashSet<string>? Changed { get; set; }

    public static RetainedMark MarkOf(LogStream stream, long offset) =>
        new(stream.Topic, stream.Partition, stream.Origin, stream.Start, offset);

    public RetainedMark[] DecodeMarks(Dictionary<string, byte[]> stored) => StateChanges.Decode(
        context, context.Options.RetainedTopic, MarksKey, stored.GetValueOrDefault(MarksKey), MqttJson.Default.RetainedMarkArray,
        static marks => Array.TrueForAll(marks, static mark => mark is not null)) ?? [];

    public SavedMessage? Decode(string topic, byte[] value) => topic == MarksKey ? null : StateChanges.Decode(
        context, context.Options.RetainedTopic, topic, value, MqttJson.Default.SavedMessage,
        message => message is { KafkaTopic: not null, Payload: not null, Topic: not "" } && message.Topic == topic);

    /// <summary>Adopts a snapshot, whatever the limits are.</summary>
    public void Load(Dictionary<string, byte[]> stored)
    {
        foreach (var (topic, value) in stored)
        {
            Replace(topic, Decode(topic, value) is { } saved ? saved.ToMessage() with { IsFromSnapshot = true } : null);
        }
    }

    public MqttMessage? Find(string topic)
    {
        using var held = gate.EnterScope();
        return byTopic.Find(topic);
    }

    public MqttMessage? Find(StreamOffset position)
    {
        using var held = gate.EnterScope();
        return byPosition.GetValueOrDefault(position);
    }

    public List<MqttMessage> Match(string filter)
    {
        using var held = gate.EnterScope();
        List<MqttMessage> found = [];
        byTopic.MatchFilter(filter, found);
        return found;
    }

    /// <summary>Returns the setting whose limit keeps a message from being retained; null if it fits.</summary>
    public string? FindLimit(MqttMessage message)
    {
        var (options, previous) = (context.Options, Find(message.Topic));
        return message.Payload.IsEmpty ? null
            : previous is null && Count >= options.MaxRetainedMessages ? "mqtt.max-retained-messages"
            : CostOf(message) - CostOf(previous) is > 0 and var growth && Bytes + growth > options.MaxRetainedBytes
                ? "mqtt.max-retained-size"
            : message.Size - message.ClientId.Length > options.MaxPacketBytes ? "mqtt.max-packet-size"
            : null;
    }

    /// <summary>Returns why the node's memory does not allow a client's retained message; null if it does.</summary>
    public string? FindShortage(MqttMessage message) =>
        GrowthOf(message) is > 0 and var growth && (growth > Memory.Holder.Room || Exceeds(growth, context.Memory.SharedBytes / 4))
            ? Memory.Holder.Deny()
            : null;

    /// <summary>Applies a record with the retain flag. One that does not fit still removes its predecessor, which is outdated.</summary>
    public void Apply(MqttMessage message)
    {
        // Clients are refused much earlier, so the last limit concerns Kafka's producers.
        var isKept = !message.Payload.IsEmpty && FindLimit(message) is null && !Exceeds(GrowthOf(message), context.Memory.SharedBytes);
        context.Counters.Drop(MessageDrop.RetainedFull, isKept || message.Payload.IsEmpty ? 0 : 1);
        Replace(message.Topic, isKept ? message.Detach() : null);
    }

    public void RemoveExpired()
    {
        var nowMs = context.ExpiryNowMs;
        All.Where(message => message.IsExpired(nowMs)).ToList().ForEach(message => Replace(message.Topic, null));
    }

    private static int CostOf(MqttMessage? message) => message is null ? 0 : message.Size + TopicFilters.DepthCostOf(message.Topic);

    private int GrowthOf(MqttMessage message) =>
        message.Payload.IsEmpty ? 0 : CostOf(message) + (Find(message.Topic) is { } previous ? -CostOf(previous) : EntryBytes);

    private bool Exceeds(int growth, long limit) =>
        growth > 0 && !context.Memory.IsExempt(MemoryUse.Retained) && Memory.Bytes + growth > limit;

    private void Replace(string topic, MqttMessage? message)
    {
        using var held = gate.EnterScope();
        if (byTopic.Find(topic) is { } previous)
        {
            byPosition.Remove(previous.Position);
            (Count, Bytes) = (Count - 1, Bytes - CostOf(previous));
        }

        if (message is null)
        {
            byTopic.Remove(topic);
        }
        else
        {
            byTopic.Set(topic, byPosition[message.Position] = message);
            (Count, Bytes) = (Count + 1, Bytes + CostOf(message));
        }

        Memory.Set(Bytes + ((long)Count * EntryBytes));
        Changed?.Add(topic);
    }
}
