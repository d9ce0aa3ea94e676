using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>A record that this member has until it says what became of it, or is late.</summary>
/// <param name="session">Over which it came: there the member has to say what became of it.</param>
internal sealed class HeldRecord(NodeSession session, TopicIdPartition partition, ConsumeResult record)
{
    private long lockedUntil = record.LockedUntil ?? 0;

    public NodeSession Session => session;

    public TopicIdPartition Partition => partition;

    public ConsumeResult Record => record;

    /// <summary>Nobody else gets it before, in milliseconds since the machine started.</summary>
    public long LockedUntil
    {
        get => Volatile.Read(ref lockedUntil);
        set => Volatile.Write(ref lockedUntil, value);
    }

    /// <summary>Gets or sets whether the record was accepted, released or rejected, whatever the broker's response is.</summary>
    public bool IsAcknowledged { get; set; }

    public bool IsAcceptedImplicitly { get; set; }
}
