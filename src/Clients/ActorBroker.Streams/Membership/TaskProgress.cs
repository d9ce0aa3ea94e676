namespace ActorBroker.Streams;

/// <summary>How far an instance's copy of a task's state has advanced.</summary>
/// <param name="Offset">The sum of the committed changelog offsets.</param>
/// <param name="Lag">The number of changelog offsets that remain; null unless the instance follows the changelogs.</param>
internal readonly record struct TaskProgress(long Offset, long? Lag)
{
    /// <summary>Returns the progress of all tasks that have local state or are restoring it.</summary>
    public static Dictionary<StreamTaskId, TaskProgress> Of(LocalTaskRegistry tasks) => tasks.All
        .Where(static task => task.Changelogs.Count > 0)
        .Select(static task => KeyValuePair.Create(task.Id, new TaskProgress(task.OffsetSum, task.Status?.RestoreLag)))
        .Where(static task => task.Value is { Offset: > 0 } or { Lag: not null })
        .ToDictionary();
}
