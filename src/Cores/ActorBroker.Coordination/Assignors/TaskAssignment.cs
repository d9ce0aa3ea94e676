using System.Collections.Immutable;

namespace ActorBroker.Coordination.Assignors;

/// <summary>What a member of a streams group has to do.</summary>
/// <param name="Active">Tasks that it processes.</param>
/// <param name="Standby">Tasks whose state it keeps ready for the case that their member fails.</param>
public sealed record TaskAssignment(IReadOnlySet<TaskId> Active, IReadOnlySet<TaskId> Standby)
{
    public static TaskAssignment Empty { get; } = new(new HashSet<TaskId>(), new HashSet<TaskId>());

    /// <summary>Gets the tasks whose state the member restores before it takes them over.</summary>
    internal IReadOnlySet<TaskId> Warmup { get; init; } = ImmutableHashSet<TaskId>.Empty;
}
