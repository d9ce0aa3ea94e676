namespace ActorBroker.Mqtt.Messages;

/// <summary>The place of a record.</summary>
/// <param name="Stream">The number under which the coordinator has registered the partition.</param>
internal readonly record struct StreamOffset(int Stream, long Offset)
{
    /// <summary>Returns whether this comes before the offset that a list, indexed by stream, has for its stream.</summary>
    public bool IsBefore(long[]? offsets) => Stream < offsets?.Length && Offset < offsets![Stream];
}

/// <summary>An application message. Its bytes may belong to a larger buffer.</summary>
internal sealed record MqttMessage(string Topic, ReadOnlyMemory<byte> TopicBytes, ReadOnlyMemory<byte> Payload, byte Qos, bool Retain)
{
    /// <summary>Gets the encoded properties that subscribers get unchanged.</summary>
    public ReadOnlyMemory<byte> Properties { get; init; }

    public uint? ExpirySeconds { get; init; }

    /// <summary>Gets the publisher's client id in UTF-8; empty for a Kafka producer.</summary>
    public ReadOnlyMemory<byte> ClientId { get; init; }

    /// <summary>Gets a number by which an interrupted write can be found in the log; 0 for none.</summary>
    public long Token { get; init; }

    public long TimestampMs { get; init; }

    public required string KafkaTopic { get; init; }

    /// <summary>Gets where the message was read.</summary>
    public StreamOffset Position { get; init; }

    /// <summary>Gets whether this retained message comes from the stored snapshot, which can be ahead of the node's tail.</summary>
    public bool IsFromSnapshot { get; init; }

    /// <summary>Gets what the message must follow in other partitions; null for nothing.</summary>
    public MessageOrder? Order { get; init; }

    /// <summary>Gets the time in microseconds by which the waiting messages of several partitions are merged.</summary>
    public long Stamp => Order?.Stamp ?? TimestampMs * 1000;

    public int Size => TopicBytes.Length + Payload.Length + Properties.Length + ClientId.Length;

    /// <summary>An interval of 0 lasts a second, so that the message reaches those who are connected.</summary>
    public bool IsExpired(long nowMs) => ExpirySeconds is { } seconds && nowMs - TimestampMs >= Math.Max(1, seconds) * 1000L;

    public uint? RemainingSeconds(long nowMs) =>
        ExpirySeconds is { } seconds ? (uint)Math.Clamp(seconds - ((nowMs - TimestampMs) / 1000), 0, seconds) : null;

    /// <summary>Returns a copy that holds no larger buffer.</summary>
    public MqttMessage Detach() => this with
    {
        TopicBytes = TopicBytes.ToArray(),
        Payload = Payload.ToArray(),
        Properties = Properties.ToArray(),
        ClientId = ClientId.ToArray(),
    };
}
