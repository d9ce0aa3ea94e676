namespace ActorBroker.Coordination.Assignors;

/// <param name="ProcessId">Members of one process share its disk, and fail together.</param>
/// <param name="Assigned">What it was meant to have by the last target assignment.</param>
public sealed record TaskAssignorMember(string ProcessId, TaskAssignment Assigned);
