using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>Asks for the epochs, topology, members and tasks of a streams group.</summary>
public sealed record DescribeStreamsGroup(RequestToken Token) : ModernGroupRequest(Token, GroupType.Streams)
{
    public override DescribedStreamsGroup Refuse(CoordinatorError error) => DescribedStreamsGroup.Failed(error);
}

/// <param name="Topology">With the partitions that the application's own topics have or are to have, where that is known; null for a group that never had a member.</param>
public sealed record DescribedStreamsGroup(
    CoordinatorError Error, GroupState State, int Epoch, int AssignmentEpoch, StreamsTopology? Topology, IReadOnlyList<DescribedStreamsMember> Members) : ModernGroupReply(Error)
{
    /// <summary>Gets the encoded topology description; null if none is stored.</summary>
    internal byte[]? Description { get; init; }

    public static DescribedStreamsGroup Failed(CoordinatorError error) => new(error, GroupState.Dead, 0, 0, null, []);

    public override DescribedStreamsGroup Refuse(CoordinatorError error) => Failed(error);
}

/// <param name="Assigned">What the member has.</param>
/// <param name="Target">What it is to have in the end.</param>
public sealed record DescribedStreamsMember(string MemberId, int Epoch, StreamsMemberDetails Details, StreamsTasks Assigned, StreamsTasks Target)
{
    internal IReadOnlyDictionary<TaskId, long> TaskOffsets { get; init; } = ImmutableDictionary<TaskId, long>.Empty;

    internal IReadOnlyDictionary<TaskId, long> TaskEndOffsets { get; init; } = ImmutableDictionary<TaskId, long>.Empty;
}
