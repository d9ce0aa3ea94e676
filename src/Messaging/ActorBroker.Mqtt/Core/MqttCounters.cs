namespace ActorBroker.Mqtt.Core;

/// <summary>Why a message did not reach the log or a subscriber.</summary>
internal enum MessageDrop
{
    /// <summary>A publish was denied, exceeded a limit, or was refused by its Kafka topic.</summary>
    Rejected,

    /// <summary>A publish could not be confirmed in time, and may not be stored.</summary>
    Unconfirmed,

    /// <summary>A record's key is not a valid topic name.</summary>
    InvalidKey,

    /// <summary>A session or shared subscription was at mqtt.max-queued-messages.</summary>
    QueueFull,

    /// <summary>A waiting message was deleted from its Kafka topic, and has no copy.</summary>
    Retention,

    /// <summary>The Message Expiry Interval has passed.</summary>
    Expired,

    /// <summary>The message exceeds the subscriber's Maximum Packet Size.</summary>
    TooLarge,

    /// <summary>The subscriber may not read the message.</summary>
    Denied,

    /// <summary>A record was delivered but not retained, because the retained messages are at their limit.</summary>
    RetainedFull,

    /// <summary>A session ended with messages that it had not acknowledged.</summary>
    SessionEnded,
}

/// <summary>The totals of one actor. It writes them, and any thread may read them.</summary>
internal sealed class MqttCounters
{
    private readonly long[] dropped = new long[Enum.GetValues<MessageDrop>().Length];

    public long Published { get; set; }

    public long PublishedBytes { get; set; }

    public long Delivered { get; set; }

    public long DeliveredBytes { get; set; }

    public long PacketsReceived { get; set; }

    public long BytesReceived { get; set; }

    public long PacketsSent { get; set; }

    public long BytesSent { get; set; }

    public long ExpiredSessions { get; set; }

    public long Accepted { get; set; }

    public long Refused { get; set; }

    public long RefusedSubscriptions { get; set; }

    public long Takeovers { get; set; }

    public long ProtocolErrors { get; set; }

    public long Wills { get; set; }

    public long OmittedHeaders { get; set; }

    /// <summary>Gets or sets how many records of the service's own topics could not be read.</summary>
    public long InvalidRecords { get; set; }

    public long Dropped(MessageDrop reason) => dropped[(int)reason];

    public void Drop(MessageDrop reason, long count = 1) => dropped[(int)reason] += count;
}
