using System.Collections.Immutable;

namespace ActorBroker.Coordination.Assignors;

/// <param name="ProcessId">Members of one process share its disk, and fail together.</param>
/// <param name="Assigned">Its current tasks.</param>
public sealed record TaskAssignorMember(string ProcessId, TaskAssignment Assigned)
{
    /// <summary>Gets the reported offset of each task whose state the member has locally.</summary>
    internal IReadOnlyDictionary<TaskId, long> Offsets { get; init; } = ImmutableDictionary<TaskId, long>.Empty;

    /// <summary>Gets the member's value for each rack tag; null where it has none.</summary>
    internal IReadOnlyList<string?> Location { get; init; } = [];

    /// <summary>Gets whether the member has to restore a task's state before it takes the task over.</summary>
    internal Func<TaskId, bool> NeedsWarmup { get; init; } = static _ => false;
}
