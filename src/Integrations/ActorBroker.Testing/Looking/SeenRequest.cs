using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Testing;

/// <summary>A request that a client sent.</summary>
/// <param name="Node">Who got it.</param>
/// <param name="ClientId">Empty when the client gave none.</param>
/// <param name="Partitions">What it is about, as far as it names topics; -1 stands for a topic as a whole.</param>
public sealed record SeenRequest(int Node, string ClientId, ApiKey Api, short Version, IReadOnlyList<TopicPartition> Partitions)
{
    public override string ToString() => $"{Api} v{Version} of {(ClientId.Length == 0 ? "a client without a name" : ClientId)} at node {Node}{(Partitions.Count == 0 ? "" : $" about {string.Join(", ", Partitions)}")}";
}
