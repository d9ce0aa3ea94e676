namespace ActorBroker.Mqtt.Wire;

internal sealed record ConnectPacket(string ClientId, bool IsClean, ushort KeepAliveSeconds, PacketProperties Properties)
{
    /// <summary>Gets 3 for MQTT 3.1, 4 for 3.1.1, or 5.</summary>
    public int Version { get; init; }

    /// <summary>Gets whether the client is a bridge, whose subscriptions imply No Local and Retain As Published.</summary>
    public bool IsBridge { get; init; }

    public WillRequest? Will { get; init; }

    public string? UserName { get; init; }

    public byte[]? Password { get; init; }
}

internal sealed record WillRequest(byte[] Topic, byte[] Payload, byte Qos, bool Retain, PacketProperties Properties);

/// <summary>A PUBLISH packet, which is valid as long as its input.</summary>
internal readonly ref struct PublishPacket
{
    /// <summary>Gets the topic; empty if an alias stands for it.</summary>
    public ReadOnlySpan<byte> Topic { get; init; }

    public ReadOnlySpan<byte> Payload { get; init; }

    public required PacketProperties Properties { get; init; }

    public ushort PacketId { get; init; }

    public byte Qos { get; init; }

    public bool Retain { get; init; }
}

internal enum RetainHandling
{
    Always,
    IfNew,
    Never,
}

internal sealed record FilterRequest(string Filter, byte Qos, bool NoLocal, bool RetainAsPublished, RetainHandling RetainHandling);

/// <summary>A SUBSCRIBE or UNSUBSCRIBE packet. The latter has only the filters' texts.</summary>
/// <param name="SubscriptionId">0 for none.</param>
internal sealed record FilterPacket(ushort PacketId, int SubscriptionId, List<FilterRequest> Filters);
