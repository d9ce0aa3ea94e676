namespace ActorBroker.Streams;

/// <summary>The lifecycle of an instance.</summary>
public enum StreamsState
{
    /// <summary>The instance has not been started.</summary>
    Created,

    /// <summary>The instance is joining the group, reconnecting, or restoring a task. Its other tasks continue to run.</summary>
    Rebalancing,

    /// <summary>All active tasks that are assigned to the instance are running.</summary>
    Running,

    /// <summary>The instance is committing and leaving the group.</summary>
    Stopping,

    /// <summary>The instance stopped on request.</summary>
    Stopped,

    /// <summary>The instance stopped after an error, which <see cref="StreamsApplication.Completion"/> throws.</summary>
    Failed,
}

/// <summary>What an instance is doing with a task.</summary>
public enum StreamTaskPhase
{
    /// <summary>The task is active, and is loading its offsets and state.</summary>
    Restoring,

    /// <summary>The task is processing records.</summary>
    Running,

    /// <summary>The instance maintains a copy of the task's state, as a standby or warm-up task.</summary>
    Standby,
}

/// <summary>A snapshot of a task's progress.</summary>
/// <param name="Id">The task. A global table is partition 0 of its subtopology.</param>
/// <param name="Phase">What the task is doing.</param>
/// <param name="RestoredRecords">The number of changelog records applied since the task was assigned in its current role.</param>
/// <param name="RestoreLag">The number of changelog offsets that remain; null until it is known.</param>
public sealed record StreamTaskStatus(StreamTaskId Id, StreamTaskPhase Phase, long RestoredRecords, long? RestoreLag);

/// <summary>A task's stores, for queries. They can be disposed at any time.</summary>
/// <param name="IsCurrent">False for a standby or restoring task.</param>
internal sealed record LocalState(ITaskState State, bool IsCurrent);
