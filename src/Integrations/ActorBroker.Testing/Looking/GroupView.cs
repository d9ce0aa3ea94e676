using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Testing;

/// <summary>A snapshot of a consumer group.</summary>
/// <param name="State">The group state, such as <c>Stable</c>; <c>Dead</c> if the group does not exist.</param>
/// <param name="Committed">The committed offsets.</param>
/// <param name="Lag">The lag in records of each partition that has a committed offset.</param>
public sealed record GroupView(string GroupId, string State, IReadOnlyList<GroupMember> Members, IReadOnlyDictionary<TopicPartition, long> Committed, IReadOnlyDictionary<TopicPartition, long> Lag)
{
    /// <summary>Gets the total lag of all partitions that have a committed offset.</summary>
    public long TotalLag => Lag.Values.Sum();

    public override string ToString() =>
        $"group {GroupId} is {State} with {Members.Count} members ({string.Join("; ", Members.Select(static member => $"{member.ClientId}: {string.Join(", ", member.Assignment)}"))})"
        + $" and committed {(Committed.Count == 0 ? "nothing" : string.Join(", ", Committed.Select(offset => $"{offset.Key}@{offset.Value} (lag {Lag.GetValueOrDefault(offset.Key)})")))}";
}
