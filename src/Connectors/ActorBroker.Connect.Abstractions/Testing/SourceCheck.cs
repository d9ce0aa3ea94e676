namespace ActorBroker.Connect.Testing;

/// <summary>The checks of <see cref="SourceConformance{TConnector}"/>.</summary>
public enum SourceCheck
{
    /// <summary>Every setting has a description, validation succeeds, and plans respect <c>tasks.max</c>.</summary>
    Settings,

    /// <summary>Passwords are marked as secret, and appear in no task plan, validation error or log line.</summary>
    Secrets,

    /// <summary>The items that exist at the start, and those that are added later, arrive once.</summary>
    Delivery,

    /// <summary>Items arrive in the order in which they were added.</summary>
    Order,

    /// <summary>A task resumes at its committed offsets, with the items that were added while it was stopped.</summary>
    Restart,

    /// <summary>Records that were read but not committed are read again after a crash.</summary>
    Redelivery,

    /// <summary>No position is ahead of its batch: a restart after any batch leaves no gap. Positions do not change later.</summary>
    Positions,

    /// <summary>A source that supports exactly-once delivery repeats no committed record after any restart.</summary>
    ExactlyOnce,

    /// <summary>An unreadable item fails the task or is skipped. It does not stall the task, or hide the items around it.</summary>
    BadRecord,

    /// <summary>A task that is waiting for items stops when it is cancelled.</summary>
    Cancellation,

    /// <summary>An instance can be disposed of twice and without a start, and a stopped task leaves nothing that blocks the next.</summary>
    Disposal,

    /// <summary>A task can be stopped while the external system is unavailable, and continues afterwards without a gap.</summary>
    Outage,
}
