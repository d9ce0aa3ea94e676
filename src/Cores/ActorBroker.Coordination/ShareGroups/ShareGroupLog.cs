using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ShareGroups;

/// <summary>All that the log has of a share group.</summary>
internal sealed record ShareGroupLog : IGroupLogState<ShareGroupLog>
{
    /// <summary>The first epoch of a new group; its first member makes it the next one.</summary>
    private const int FirstEpoch = 1;

    public static ShareGroupLog Empty { get; } = new();

    public ImmutableSortedDictionary<string, ShareMember> Members { get; init; } = ImmutableSortedDictionary.Create<string, ShareMember>(StringComparer.Ordinal);

    /// <summary>Null while the group was never written.</summary>
    public GroupEpoch? Epoch { get; init; }

    public TargetAssignmentEpoch? TargetEpoch { get; init; }

    public ImmutableDictionary<string, PartitionSet> Targets { get; init; } = ImmutableDictionary<string, PartitionSet>.Empty;

    public ImmutableDictionary<string, ShareMemberAssignment> Assignments { get; init; } = ImmutableDictionary<string, ShareMemberAssignment>.Empty;

    public SharePartitionStates States { get; init; } = SharePartitionStates.Empty;

    public bool IsEmpty => Epoch is null && Members.IsEmpty && States == SharePartitionStates.Empty;

    public int EpochOrFirst => Epoch?.Value ?? FirstEpoch;

    public PartitionSet TargetOf(string memberId) => Targets.GetValueOrDefault(memberId, PartitionSet.Empty);

    public ShareGroupLog Apply(ModernGroupRecord record) => record switch
    {
        ShareGroupRecord.Member { Value: { } member } joined => this with { Members = Members.SetItem(joined.MemberId, member) },
        ShareGroupRecord.Member left => this with { Members = Members.Remove(left.MemberId) },
        ShareGroupRecord.Epoch epoch => this with { Epoch = epoch.Value },
        ShareGroupRecord.TargetEpoch epoch => this with { TargetEpoch = epoch.Value },
        ShareGroupRecord.Target { Value: { } partitions } target => this with { Targets = Targets.SetItem(target.MemberId, partitions) },
        ShareGroupRecord.Target target => this with { Targets = Targets.Remove(target.MemberId) },
        ShareGroupRecord.Assignment { Value: { } value } assignment => this with { Assignments = Assignments.SetItem(assignment.MemberId, value) },
        ShareGroupRecord.Assignment assignment => this with { Assignments = Assignments.Remove(assignment.MemberId) },
        ShareGroupRecord.States states => this with { States = states.Value ?? SharePartitionStates.Empty },
        _ => throw new ArgumentException($"a {record.GetType().Name} is not a share group record", nameof(record)),
    };
}
