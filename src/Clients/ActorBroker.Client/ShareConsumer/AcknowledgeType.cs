namespace ActorBroker.Client;

/// <summary>Specifies how a share consumer acknowledges an acquired record.</summary>
public enum AcknowledgeType : sbyte
{
    /// <summary>The offset has no record. The client sends this automatically.</summary>
    Gap = 0,

    /// <summary>The record was processed successfully.</summary>
    Accept = 1,

    /// <summary>Releases the record for redelivery, unless it has reached the delivery limit.</summary>
    Release = 2,

    /// <summary>Rejects the record, so that it is not delivered again.</summary>
    Reject = 3,

    /// <summary>Renews the acquisition lock to allow more processing time (KIP-1222).</summary>
    Renew = 4,
}
