using ActorBroker.Model;

namespace ActorBroker.Coordination.Assignors;

/// <param name="First">The number of its partition 0 among the partitions of all topics.</param>
/// <param name="Count">How many partitions it has, at least one.</param>
/// <param name="Subscribers">Numbers of members, ascending; at least one.</param>
internal sealed record SubscribedTopic(TopicId Id, int First, int Count, int[] Subscribers);
