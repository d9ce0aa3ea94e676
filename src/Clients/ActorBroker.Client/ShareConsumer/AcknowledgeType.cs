namespace ActorBroker.Client;

/// <summary>What a member of a share group says of a record that it has.</summary>
public enum AcknowledgeType : sbyte
{
    /// <summary>There is no record at this offset; said by the client itself.</summary>
    Gap = 0,

    /// <summary>It is done.</summary>
    Accept = 1,

    /// <summary>Somebody else may try, unless it was delivered too often.</summary>
    Release = 2,

    /// <summary>Nobody is to get it again.</summary>
    Reject = 3,

    /// <summary>It takes longer: the lock begins anew (KIP-1222).</summary>
    Renew = 4,
}
