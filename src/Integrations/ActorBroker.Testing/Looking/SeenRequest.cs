using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Testing;

/// <summary>A request that a client sent.</summary>
/// <param name="Node">The id of the node that received the request.</param>
/// <param name="ClientId">The client id; empty if the client sent none.</param>
/// <param name="Partitions">
/// The partitions that the request refers to, if any. Partition -1 means the whole topic.
/// </param>
public sealed record SeenRequest(int Node, string ClientId, ApiKey Api, short Version, IReadOnlyList<TopicPartition> Partitions)
{
    public override string ToString() =>
        $"{Api} v{Version} from {(ClientId.Length == 0 ? "a client without an id" : ClientId)} at node "
        + $"{Node}{(Partitions.Count == 0 ? "" : $" for {string.Join(", ", Partitions)}")}";
}
