using ActorBroker.Model;

namespace ActorBroker.Coordination;

/// <summary>By what partitions and coordinators know a producer.</summary>
public readonly record struct ProducerIdentity(ProducerId Id, ProducerEpoch Epoch)
{
    public static ProducerIdentity None => new(ProducerId.None, ProducerEpoch.None);

    public override string ToString() => $"{Id} in epoch {Epoch}";
}
