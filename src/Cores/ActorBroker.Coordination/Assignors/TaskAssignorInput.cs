namespace ActorBroker.Coordination.Assignors;

/// <param name="Members">By member id.</param>
/// <param name="Tasks">All of the application's.</param>
/// <param name="StatefulSubtopologies">Those that have state, and with it standby tasks.</param>
/// <param name="StandbyReplicas">How many standby tasks each stateful task should have.</param>
public sealed record TaskAssignorInput(
    IReadOnlyDictionary<string, TaskAssignorMember> Members, IReadOnlyCollection<TaskId> Tasks, IReadOnlySet<string> StatefulSubtopologies, int StandbyReplicas)
{
    /// <summary>Gets the maximum number of warm-up tasks in the group. With 0, tasks move immediately.</summary>
    internal int WarmupReplicas { get; init; }
}
