namespace ActorBroker.Model.Security;

/// <summary>The hash of a SCRAM credential; the numbers are those of the metadata records and of the Kafka protocol (KIP-554).</summary>
public enum ScramMechanism : sbyte
{
    Sha256 = 1,
    Sha512 = 2,
}
