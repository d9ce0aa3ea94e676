using ActorBroker.Model;

namespace ActorBroker.Network;

/// <summary>
/// Stands between a node and everybody who speaks to it, as a network does that can be cut: what was said is kept, and heard when the way is open again. For tests; nodes of their own have a real network.
/// </summary>
public interface IWires
{
    /// <summary>Whether this node hears clients now.</summary>
    bool AreClientsHeard { get; }

    /// <summary>Done when this node may hear clients and answer them. Only for who has something to hear or to say.</summary>
    ValueTask WhenClientsAsync();

    /// <summary>Waits on the calling thread until this node may hear something of another one.</summary>
    void AwaitNode(NodeId peer);
}
