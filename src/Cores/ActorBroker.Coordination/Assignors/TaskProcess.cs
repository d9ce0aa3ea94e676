namespace ActorBroker.Coordination.Assignors;

/// <summary>A process of a Kafka Streams application while its members are given tasks.</summary>
internal sealed class TaskProcess(string id)
{
    public string Id { get; } = id;

    public List<TaskOwner> Owners { get; } = [];

    /// <summary>Gets or sets the process's value for each rack tag; null where it has none.</summary>
    public IReadOnlyList<string?> Location { get; set; } = [];

    /// <summary>Of all its members, active and standby.</summary>
    public HashSet<TaskId> Tasks { get; } = [];

    /// <summary>Tasks for each member.</summary>
    public double Load => (double)Tasks.Count / Owners.Count;

    /// <summary>When one of its members was chosen last.</summary>
    public long Turn { get; set; }

    /// <summary>Smaller for a process that should rather be chosen.</summary>
    public (double Load, long Turn) Order => (Load, Turn);
}
