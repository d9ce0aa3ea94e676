using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client;

namespace ActorBroker.WebConsole.Groups;

/// <summary>A group in the list of all.</summary>
/// <param name="Lag">The total lag, including uncommitted partitions; null if unknown.</param>
/// <param name="Coordinator">A node id.</param>
public record GroupRow(string Group, string Type, string State, int Members, IReadOnlyList<string> Topics, long? Lag, int Coordinator, string Protocol)
{
    /// <summary>Gets the age of the oldest unread record; null if there is none, or it is unknown.</summary>
    public long? LagMs { get; init; }

    /// <summary>Gets the name of the <see cref="Model.LagCause"/>; null without a cause.</summary>
    public string? Cause { get; init; }
}

/// <param name="GroupEpoch">Null of a classic group.</param>
/// <param name="AssignmentEpoch">Null of a classic group.</param>
/// <param name="Timeline">Empty when the coordinator cannot be asked from here.</param>
/// <param name="Why">What keeps it from being stable.</param>
public record GroupDetails(
    string Group, string Type, string State, int Members, IReadOnlyList<string> Topics, long? Lag, int Coordinator, string Protocol, int? GroupEpoch, int? AssignmentEpoch,
    IReadOnlyList<MemberRow> MembersList, IReadOnlyList<OffsetRow> Offsets, IReadOnlyList<GroupEvent> Timeline, IReadOnlyList<string> Why)
    : GroupRow(Group, Type, State, Members, Topics, Lag, Coordinator, Protocol)
{
    /// <summary>Gets the estimated time until the group has caught up; null unless its lag shrinks.</summary>
    public long? CatchUpMs { get; init; }

    /// <summary>Gets the paused partitions, such as <c>orders:0,1</c>, or <c>*</c> for all; null for none.</summary>
    public string? Paused { get; init; }

    /// <summary>Gets the live reset or skip that has not finished; null for none.</summary>
    public string? PendingMove { get; init; }

    /// <summary>Gets what <c>doctor</c> reports about the group, with its advice.</summary>
    public IReadOnlyList<string> Findings { get; init; } = [];
}

/// <param name="Target">What it will have when all have done their part; null where the coordinator does not say it.</param>
public sealed record MemberRow(
    string Id, string ClientId, string Host, string? InstanceId, int? Epoch, IReadOnlyList<string> Subscribed, IReadOnlyList<Place> Assigned, IReadOnlyList<Place>? Target);

/// <summary>A partition.</summary>
public sealed record Place(string Topic, int Partition);

/// <param name="Committed">Of a share group the first record that is not done with.</param>
/// <param name="Member">Who reads it now.</param>
public sealed record OffsetRow(string Topic, int Partition, long? Committed, long? End, long? Lag, int? LeaderEpoch, string? Metadata, string? Member)
{
    /// <summary>Gets the offset of the next unread record; null if there is none, or it is unknown.</summary>
    public long? Next { get; init; }

    /// <summary>Gets the age of that record.</summary>
    public long? LagMs { get; init; }

    /// <inheritdoc cref="GroupRow.Cause"/>
    public string? Cause { get; init; }
}

/// <param name="Topics">Some partitions of each topic, or null for all of them; null for everything that the group has offsets of.</param>
/// <param name="DryRun">Only says what would be done.</param>
public sealed record ResetBody(ResetTarget To, IReadOnlyDictionary<string, IReadOnlyList<int>?>? Topics = null, bool DryRun = false)
{
    /// <summary>Gets whether to pause a running group, move it, and resume it.</summary>
    public bool Live { get; init; }
}

/// <summary>One of these.</summary>
/// <param name="Time">Milliseconds since 1970.</param>
/// <param name="By">So many records further, or back.</param>
public sealed record ResetTarget(bool Earliest = false, bool Latest = false, long? Offset = null, long? Time = null, long? By = null);

/// <param name="Moves">How many records it goes on; negative for back.</param>
public sealed record ResetRow(string Topic, int Partition, long? From, long To, long Moves, string? Error);

/// <summary>Says that a group was deleted.</summary>
public sealed record DeletedGroup(string Group);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IReadOnlyList<GroupRow>))]
[JsonSerializable(typeof(GroupDetails))]
[JsonSerializable(typeof(ResetBody))]
[JsonSerializable(typeof(IReadOnlyList<ResetRow>))]
[JsonSerializable(typeof(DeletedGroup))]
[JsonSerializable(typeof(StreamsGroupTasks))]
[JsonSerializable(typeof(TopologyDescription))]
internal sealed partial class GroupJson : JsonSerializerContext;
