namespace ActorBroker.Client;

/// <summary>Detects that a broker's address now leads to another node or cluster (KIP-1242). Thread-safe.</summary>
/// <param name="requestRefresh">Starts a metadata refresh.</param>
internal sealed class ClusterCheck(Action requestRefresh)
{
    private volatile string? clusterId;
    private volatile bool needsBootstrap;

    /// <summary>Gets whether the next metadata should come from a bootstrap server.</summary>
    public bool NeedsBootstrap => needsBootstrap;

    /// <summary>Returns the cluster id to expect at an address. It is null for a bootstrap address.</summary>
    public string? ExpectedAt(BrokerAddress address) => address.NodeId < 0 ? null : clusterId;

    public void OnMismatch()
    {
        needsBootstrap = true;
        requestRefresh();
    }

    /// <summary>Adopts the cluster id of a metadata response, and returns whether it replaces a different id.</summary>
    public bool Adopt(string? id)
    {
        var previous = clusterId;
        (clusterId, needsBootstrap) = (id, false);
        return previous is not null && previous != id;
    }
}
