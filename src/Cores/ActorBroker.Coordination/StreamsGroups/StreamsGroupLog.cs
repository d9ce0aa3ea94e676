using System.Collections.Immutable;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.StreamsGroups;

internal sealed record StreamsMember(string Id, StreamsMemberDetails Details, CurrentTasks Current);

/// <summary>What the log has of a streams group. Records come in any order that compaction leaves: a member's tasks may be before the member.</summary>
internal sealed record StreamsGroupLog : IGroupLogState<StreamsGroupLog>
{
    public static StreamsGroupLog Empty { get; } = new();

    /// <summary>In which a group begins, and for which it has a target without any being written.</summary>
    private const int FirstEpoch = 1;

    /// <summary>Null before another epoch than the first one is written.</summary>
    public StreamsGroupEpoch? Group { get; private init; }

    public TargetAssignmentEpoch? Target { get; private init; }

    /// <summary>Null before the first member.</summary>
    public StreamsTopology? Topology { get; private init; }

    /// <summary>Gets the encoded topology description; null if none is stored.</summary>
    public byte[]? Description { get; private init; }

    /// <summary>By member id.</summary>
    public ImmutableSortedDictionary<string, StreamsMember> Members { get; private init; } = ImmutableSortedDictionary.Create<string, StreamsMember>(StringComparer.Ordinal);

    /// <summary>The target assignment, by member id.</summary>
    public ImmutableDictionary<string, StreamsTasks> Targets { get; private init; } = ImmutableDictionary<string, StreamsTasks>.Empty;

    public bool IsEmpty => Group is null && Target is null && Topology is null && Members.IsEmpty && Targets.IsEmpty;

    public int Epoch => Group?.Value ?? FirstEpoch;

    public int TargetEpoch => Target?.Value ?? FirstEpoch;

    /// <summary>All topics are there as the topology needs them.</summary>
    public bool IsReady => Topology is not null && Group?.ValidatedTopologyEpoch == Topology.Epoch;

    public GroupState StateOfMembers =>
        Members.IsEmpty ? GroupState.Empty
        : !IsReady ? GroupState.NotReady
        : Epoch > TargetEpoch ? GroupState.Assigning
        : Members.Values.Any(member => member.Current.State != StreamsMemberState.Stable || member.Current.Epoch != TargetEpoch) ? GroupState.Reconciling
        : GroupState.Stable;

    public StreamsTasks TargetOf(string memberId) => Targets.GetValueOrDefault(memberId, StreamsTasks.None);

    /// <summary>Returns the holder of the instance id if one is given, otherwise the member with that id; null if there is none.</summary>
    public StreamsMember? FindMember(string memberId, string? instanceId)
    {
        var member = Members.GetValueOrDefault(memberId);
        return instanceId is null || member?.Details.InstanceId == instanceId
            ? member
            : Members.Values.FirstOrDefault(other => other.Details.InstanceId == instanceId);
    }

    public StreamsGroupLog Apply(ModernGroupRecord record) => record switch
    {
        StreamsGroupRecord.Epoch epoch => this with { Group = epoch.Value },
        StreamsGroupRecord.TargetEpoch target => this with { Target = target.Value },
        StreamsGroupRecord.Topology topology => this with { Topology = topology.Value, Description = topology.Description },
        StreamsGroupRecord.Member { Value: { } details } member => With(Find(member.MemberId) with { Details = details }),
        StreamsGroupRecord.Member member => this with { Members = Members.Remove(member.MemberId) },
        StreamsGroupRecord.Current { Value: { } tasks } current => With(Find(current.MemberId) with { Current = tasks }),
        StreamsGroupRecord.Current current when Members.TryGetValue(current.MemberId, out var member) => With(member with { Current = CurrentTasks.None }),
        StreamsGroupRecord.Current => this,
        StreamsGroupRecord.Target { Value: { } tasks } target => this with { Targets = Targets.SetItem(target.MemberId, tasks) },
        StreamsGroupRecord.Target target => this with { Targets = Targets.Remove(target.MemberId) },
        _ => throw new ArgumentException("Not a streams group record.", nameof(record)),
    };

    private StreamsMember Find(string memberId) => Members.GetValueOrDefault(memberId) ?? new StreamsMember(memberId, StreamsMemberDetails.None, CurrentTasks.None);

    private StreamsGroupLog With(StreamsMember member) => this with { Members = Members.SetItem(member.Id, member) };
}
