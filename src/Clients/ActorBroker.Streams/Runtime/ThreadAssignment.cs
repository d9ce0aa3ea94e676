namespace ActorBroker.Streams;

/// <summary>An immutable assignment of one member. A task that is listed in several roles has the first of them.</summary>
internal sealed class ThreadAssignment
{
    public ThreadAssignment(IEnumerable<StreamTaskId> active, IEnumerable<StreamTaskId> standby, IEnumerable<StreamTaskId> warmup)
    {
        Active = active.ToHashSet();
        Standby = standby.Except(Active).ToHashSet();
        Warmup = warmup.Except(Active).Except(Standby).ToHashSet();
    }

    public static ThreadAssignment None { get; } = new([], [], []);

    public IReadOnlySet<StreamTaskId> Active { get; }

    public IReadOnlySet<StreamTaskId> Standby { get; }

    public IReadOnlySet<StreamTaskId> Warmup { get; }

    /// <summary>Gets the standby and warm-up tasks, which differ only for the broker.</summary>
    public IEnumerable<StreamTaskId> Copies => Standby.Concat(Warmup);

    /// <summary>Gets whether the member was removed from the group, so that it must not commit its previous tasks.</summary>
    public bool IsLost { get; init; }

    public bool HasSameTasks(ThreadAssignment other) =>
        Active.SetEquals(other.Active) && Standby.SetEquals(other.Standby) && Warmup.SetEquals(other.Warmup);

    public ThreadAssignment Union(ThreadAssignment other) =>
        new(Active.Union(other.Active), Standby.Union(other.Standby), Warmup.Union(other.Warmup));

    public override string ToString() =>
        $"active [{string.Join(' ', Active)}], standby [{string.Join(' ', Standby)}], warm-up [{string.Join(' ', Warmup)}]";
}

/// <summary>
/// Passes assignments from the heartbeats to a stream thread. A task is reported as owned from its assignment until the
/// thread has closed it, so the broker never reassigns a task that the thread may still open or commit. Thread-safe.
/// </summary>
internal sealed class ThreadOwnership
{
    private readonly Lock gate = new();
    private volatile ThreadAssignment target = ThreadAssignment.None;
    private volatile ThreadAssignment owned = ThreadAssignment.None;
    private long polledAtMs = Environment.TickCount64;

    public ThreadAssignment Target => target;

    public ThreadAssignment Owned => owned;

    /// <summary>Gets whether the thread has yet to close lost tasks. A new epoch would let it commit them.</summary>
    public bool IsLossPending => target.IsLost && owned != target;

    public long MsSincePoll => Environment.TickCount64 - Volatile.Read(ref polledAtMs);

    public void Assign(ThreadAssignment assignment)
    {
        lock (gate)
        {
            if (assignment.IsLost || target.IsLost || !assignment.HasSameTasks(target))
            {
                (owned, target) = (owned.Union(assignment), assignment);
            }
        }
    }

    public ThreadAssignment Poll()
    {
        Volatile.Write(ref polledAtMs, Environment.TickCount64);
        return target;
    }

    /// <summary>Records that the thread has closed all tasks outside an assignment.</summary>
    public void Acknowledge(ThreadAssignment assignment)
    {
        lock (gate)
        {
            owned = assignment == target ? target : assignment.Union(target);
        }
    }
}
