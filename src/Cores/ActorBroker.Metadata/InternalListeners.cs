namespace ActorBroker.Metadata;

/// <summary>The names under which a broker registers the addresses that are for other nodes. Clients never see them.</summary>
public static class InternalListeners
{
    /// <summary>Of control traffic: the broker's actor system.</summary>
    public const string Cluster = "CLUSTER";

    /// <summary>Of links, which carry record batches.</summary>
    public const string Links = "LINKS";

    /// <summary>The link port again, registered only by brokers that accept tunnels from other nodes' services.</summary>
    public const string Tunnels = "LINK_TUNNELS";
}
