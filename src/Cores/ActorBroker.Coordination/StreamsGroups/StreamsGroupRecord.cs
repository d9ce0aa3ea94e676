using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>A record of a streams group (KIP-1071), in the domain's terms. Where its value is null it is a tombstone.</summary>
public abstract record StreamsGroupRecord(string GroupId) : ModernGroupRecord(GroupId, GroupType.Streams)
{
    /// <summary>The group as a whole.</summary>
    public sealed record Epoch(string GroupId, StreamsGroupEpoch? Value) : StreamsGroupRecord<StreamsGroupEpoch>(GroupId, Value);

    /// <summary>What the application reads, keeps and writes.</summary>
    public sealed record Topology(string GroupId, StreamsTopology? Value) : StreamsGroupRecord<StreamsTopology>(GroupId, Value)
    {
        /// <summary>Gets the encoded topology description (KIP-1331); null if no member has sent one.</summary>
        public byte[]? Description { get; init; }
    }

    /// <summary>What a member says of itself.</summary>
    public sealed record Member(string GroupId, string MemberId, StreamsMemberDetails? Value) : StreamsGroupRecord<StreamsMemberDetails>(GroupId, Value);

    /// <summary>For which epoch of the group the target assignment is; it follows the targets that it is about.</summary>
    public sealed record TargetEpoch(string GroupId, TargetAssignmentEpoch? Value) : StreamsGroupRecord<TargetAssignmentEpoch>(GroupId, Value);

    /// <summary>What a member is to have in the end.</summary>
    public sealed record Target(string GroupId, string MemberId, StreamsTasks? Value) : StreamsGroupRecord<StreamsTasks>(GroupId, Value);

    /// <summary>What a member has, and still has to give up.</summary>
    public sealed record Current(string GroupId, string MemberId, CurrentTasks? Value) : StreamsGroupRecord<CurrentTasks>(GroupId, Value);
}

/// <param name="Value">Null in a tombstone.</param>
public abstract record StreamsGroupRecord<T>(string GroupId, T? Value) : StreamsGroupRecord(GroupId)
    where T : class
{
    public override bool IsTombstone => Value is null;
}

/// <param name="Value">Counts what makes a new assignment necessary.</param>
/// <param name="TopicsHash">Of the topology's topics, for comparison only; 0 for none.</param>
/// <param name="ValidatedTopologyEpoch">The epoch of the topology when all its topics were as it needs them; -1 when they are not.</param>
/// <param name="StandbyReplicas">By which the last assignment went; null when unknown.</param>
public sealed record StreamsGroupEpoch(int Value, long TopicsHash, int ValidatedTopologyEpoch, int? StandbyReplicas)
{
    /// <summary>Gets the comma-separated rack tags of the last assignment.</summary>
    public string RackTags { get; init; } = "";
}

/// <param name="RebalanceTimeoutMs">How long it may take to give up tasks; -1 until it said so.</param>
/// <param name="TopologyEpoch">Of the version of the application that it runs.</param>
/// <param name="ProcessId">Members of one process share its disk, and fail together.</param>
/// <param name="Endpoint">Where other members can ask for its state; null for nowhere.</param>
public sealed record StreamsMemberDetails(
    string? RackId, string ClientId, string ClientHost, int RebalanceTimeoutMs, int TopologyEpoch, string ProcessId, StreamsEndpoint? Endpoint, ValueList<KeyValuePair<string, string>> Tags)
{
    public static StreamsMemberDetails None { get; } = new(null, "", "", -1, -1, "", null, []);

    /// <summary>Gets the instance id of a static member; null for a dynamic member.</summary>
    public string? InstanceId { get; init; }

    internal string? TagValue(string name) => Tags.FirstOrDefault(tag => tag.Key == name).Value;

    /// <summary>Returns whether a change to these details needs a new assignment. A static member may restart on another host.</summary>
    internal bool NeedsRebalanceAfter(StreamsMemberDetails? before) => before is null || InstanceId is null
        ? this != before
        : (ProcessId, RackId, TopologyEpoch) != (before.ProcessId, before.RackId, before.TopologyEpoch) || !Tags.Equals(before.Tags);
}

public sealed record StreamsEndpoint(string Host, ushort Port);

/// <summary>How far a member is on its way to the target, with Kafka's numbers.</summary>
public enum StreamsMemberState : sbyte
{
    /// <summary>It has all that was meant for it in its epoch.</summary>
    Stable = 1,

    /// <summary>It has not yet given up what others are to have.</summary>
    UnrevokedTasks = 2,

    /// <summary>It waits for tasks that others have not given up yet.</summary>
    UnreleasedTasks = 3,

    /// <summary>One that a newer program wrote.</summary>
    Unknown = 127,
}

/// <summary>What a member has.</summary>
/// <param name="Epoch">The epoch of the target that the member reached; 0 before the first.</param>
/// <param name="PreviousEpoch">The one before, in which the member still believes to be when it did not hear of the last.</param>
/// <param name="Revoking">What it has to give up, and may still own.</param>
/// <param name="AssignedIn">In which epoch it got each active task of either (KIP-1251).</param>
public sealed record CurrentTasks(
    int Epoch, int PreviousEpoch, StreamsMemberState State, StreamsTasks Assigned, StreamsTasks Revoking, ImmutableDictionary<TaskId, int> AssignedIn)
{
    public static CurrentTasks None { get; } = new(0, -1, StreamsMemberState.Stable, StreamsTasks.None, StreamsTasks.None, ImmutableDictionary<TaskId, int>.Empty);

    /// <summary>The epochs of single tasks follow from the rest.</summary>
    public bool Equals(CurrentTasks? other) => other is not null && (Epoch, PreviousEpoch, State) == (other.Epoch, other.PreviousEpoch, other.State)
        && Assigned.Equals(other.Assigned) && Revoking.Equals(other.Revoking);

    public override int GetHashCode() => HashCode.Combine(Epoch, PreviousEpoch, State, Assigned, Revoking);
}
