namespace ActorBroker.Coordination.Assignors;

/// <summary>A member of a streams group while it is given tasks.</summary>
internal sealed class TaskOwner
{
    public TaskOwner(string memberId, TaskProcess process)
    {
        MemberId = memberId;
        Process = process;
        process.Owners.Add(this);
    }

    public string MemberId { get; }

    public TaskProcess Process { get; }

    public HashSet<TaskId> Active { get; } = [];

    public HashSet<TaskId> Standby { get; } = [];

    public HashSet<TaskId> Warmup { get; } = [];

    public int Count => Active.Count + Standby.Count + Warmup.Count;

    /// <summary>When it was chosen last; among equals, who waits longest is next.</summary>
    public long Turn { get; set; }

    /// <summary>Smaller for a member that should rather be chosen: its process has less to do, or it has itself.</summary>
    public (double ProcessLoad, int Count) Order => (Process.Load, Count);
}
