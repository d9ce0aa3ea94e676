using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Testing;

/// <summary>A consumer group at one moment.</summary>
/// <param name="State">Kafka's name of it, as <c>Stable</c>; <c>Dead</c> for a group that does not exist.</param>
/// <param name="Committed">The offsets that the group goes on from.</param>
/// <param name="Lag">By partition with a committed offset: the records behind it.</param>
public sealed record GroupView(string GroupId, string State, IReadOnlyList<GroupMember> Members, IReadOnlyDictionary<TopicPartition, long> Committed, IReadOnlyDictionary<TopicPartition, long> Lag)
{
    /// <summary>Records behind all committed offsets.</summary>
    public long TotalLag => Lag.Values.Sum();

    public override string ToString() =>
        $"group {GroupId} is {State} with {Members.Count} members ({string.Join("; ", Members.Select(static member => $"{member.ClientId}: {string.Join(", ", member.Assignment)}"))})"
        + $" and committed {(Committed.Count == 0 ? "nothing" : string.Join(", ", Committed.Select(offset => $"{offset.Key}@{offset.Value} (lag {Lag.GetValueOrDefault(offset.Key)})")))}";
}
