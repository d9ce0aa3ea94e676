namespace ActorBroker.Coordination.Assignors;

/// <summary>Spreads the copies of a task over racks.</summary>
internal static class StandbyRacks
{
    /// <summary>
    /// Returns the candidates that differ from the active task in the most rack tags, and among those, the ones that
    /// differ most from the standby tasks.
    /// </summary>
    public static IEnumerable<TaskProcess> Farthest(IEnumerable<TaskProcess> candidates, TaskProcess active, List<TaskProcess> standbys) =>
        candidates.GroupBy(process => (Distance(process, active), standbys.Sum(standby => Distance(process, standby))))
            .MaxBy(static equals => equals.Key) ?? Enumerable.Empty<TaskProcess>();

    /// <summary>A missing value may be any rack, so it does not count as a difference.</summary>
    private static int Distance(TaskProcess one, TaskProcess other) =>
        one.Location.Zip(other.Location).Count(static pair => pair is (not null, not null) && pair.First != pair.Second);
}
