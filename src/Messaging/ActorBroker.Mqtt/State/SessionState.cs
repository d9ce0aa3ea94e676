using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt.State;

/// <param name="Filter">The whole filter, including a shared subscription's prefix.</param>
/// <param name="Id">The subscription identifier; 0 for none.</param>
/// <param name="Since">The offsets from which it applies, by stream.</param>
internal sealed record MqttSubscription(string Filter, byte Qos, bool NoLocal, bool RetainAsPublished, int Id, long[]? Since)
{
    /// <summary>Gets the offsets at which the client has removed or replaced it. It stays until its messages are delivered.</summary>
    public long[]? Until { get; init; }

    public bool AppliesAt(StreamOffset position) => !position.IsBefore(Since) && (Until is null || position.IsBefore(Until));
}

/// <summary>What a session's node stores before it acts on it.</summary>
/// <param name="Next">The offsets below which every message is delivered or in flight, by stream.</param>
/// <param name="InFlight">The unacknowledged deliveries, in the order in which they are sent.</param>
/// <param name="Received">The client's QoS 2 messages that it has not released.</param>
/// <param name="Replays">The subscriptions that have not had all their retained messages.</param>
/// <param name="LastAssignment">The number of the last <see cref="SharedAssignment"/> that is delivered or in flight.</param>
internal sealed record SessionProgress(
    long[]? Next, InFlightDelivery[]? InFlight, ReceivedId[]? Received, RetainedReplay[]? Replays, long LastAssignment)
{
    public static readonly SessionProgress None = new(null, null, null, null, 0);

    /// <summary>Gets the number of messages in the holder's backlog, with one range for each stream.</summary>
    public BacklogRange[]? Remaining { get; init; }

    /// <summary>Gets the Kafka topics that the client's ACLs did not let it read.</summary>
    public string[]? Unreadable { get; init; }
}

internal readonly record struct InFlightDelivery(ushort Id, StreamOffset At, byte Qos)
{
    public bool Retain { get; init; }

    /// <summary>Gets whether the client has sent PUBREC, so that the message must never be sent again.</summary>
    public bool IsReleased { get; init; }

    public int[]? SubscriptionIds { get; init; }

    /// <summary>Gets the filter of the shared subscription that has assigned the message.</summary>
    public string? Group { get; init; }
}

/// <param name="Intent">Null if the message is known to be stored.</param>
internal sealed record ReceivedId(ushort Id, WriteIntent? Intent);

/// <param name="Until">The offsets from which the subscription gets messages as they are published.</param>
/// <param name="After">The last retained message that was delivered. They are sent in the order of their offsets.</param>
internal sealed record RetainedReplay(string Filter, long[] Until, StreamOffset? After)
{
    /// <summary>Gets the subscription if the client has removed or replaced it since.</summary>
    public MqttSubscription? Subscription { get; init; }
}

/// <summary>A message of a shared subscription that one member must deliver.</summary>
/// <param name="Number">Counts the assignments of a connection from 1.</param>
internal sealed record SharedAssignment(long Number, StreamOffset At, MqttSubscription Subscription);

/// <summary>A will, or a retained message.</summary>
internal sealed record SavedMessage(string Topic, string KafkaTopic, byte[] Payload, byte Qos, bool Retain, byte[] ClientId)
{
    public byte[]? Properties { get; init; }

    public uint? ExpirySeconds { get; init; }

    public long TimestampMs { get; init; }

    public StreamOffset At { get; init; }

    /// <summary>Gets the user of a will; null for a retained message, and in release 0.5.0.</summary>
    public StoredUser? Author { get; init; }

    public static SavedMessage Of(MqttMessage message) =>
        new(message.Topic, message.KafkaTopic, message.Payload.ToArray(), message.Qos, message.Retain, message.ClientId.ToArray())
        {
            Properties = message.Properties.IsEmpty ? null : message.Properties.ToArray(),
            ExpirySeconds = message.ExpirySeconds,
            TimestampMs = message.TimestampMs,
            At = message.Position,
        };

    public MqttMessage ToMessage() => new(Topic, System.Text.Encoding.UTF8.GetBytes(Topic), Payload, Qos, Retain)
    {
        KafkaTopic = KafkaTopic,
        Properties = Properties,
        ExpirySeconds = ExpirySeconds,
        ClientId = ClientId,
        TimestampMs = TimestampMs,
        Position = At,
    };
}

/// <summary>The terms on which a client has connected.</summary>
/// <param name="ExpirySeconds">How long the session outlives the connection; <see cref="Never"/> for no limit.</param>
/// <param name="Window">The maximum number of unacknowledged deliveries.</param>
internal sealed record SessionTerms(string Principal, string Address, int Version, uint ExpirySeconds, int Window)
{
    public const uint Never = uint.MaxValue;
    public const string Anonymous = "User:ANONYMOUS";

    public SavedMessage? Will { get; init; }

    public uint WillDelaySeconds { get; init; }

    /// <summary>Gets the client's part of mqtt.permissions; null if it may read everything.</summary>
    public ReadRules? Readable { get; init; }
}
