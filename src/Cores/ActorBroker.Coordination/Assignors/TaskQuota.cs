namespace ActorBroker.Coordination.Assignors;

/// <summary>How many tasks a member may have: what is left for each of the members that do not have as many yet, rounded up.</summary>
internal sealed class TaskQuota(int tasks, int members)
{
    private int tasks = tasks;
    private int members = members;

    public int Value { get; private set; } = Share(tasks, members);

    /// <param name="tasksOfMember">What a member has that was just given a task.</param>
    public void Count(int tasksOfMember)
    {
        if (tasksOfMember == Value)
        {
            tasks -= Value;
            members--;
            Value = Share(tasks, members);
        }
    }

    private static int Share(int tasks, int members) => members <= 0 ? 0 : (tasks + members - 1) / members;
}
