namespace ActorBroker.Model.Security;

/// <summary>
/// The hash algorithm of a SCRAM credential. The values match the metadata records and the Kafka protocol (KIP-554).
/// </summary>
public enum ScramMechanism : sbyte
{
    Sha256 = 1,
    Sha512 = 2,
}
