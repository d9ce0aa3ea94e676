using ActorBroker.Links;
using ActorBroker.Model;

namespace ActorBroker.Replicas.Replicating;

/// <summary>Sends what replicas say to other nodes. Any thread.</summary>
public sealed class ReplicationStreams(ILinks links)
{
    /// <summary>Sends, or drops what cannot be sent: streams notice what is missing, and whoever asks for a repair sets a limit of time.</summary>
    public void Tell(NodeId node, LinkMessage message) => links.Send(node, message);

    /// <summary>Whether the node takes pushes just now.</summary>
    internal bool HasRoom(NodeId node) => links.HasRoom(node);
}
