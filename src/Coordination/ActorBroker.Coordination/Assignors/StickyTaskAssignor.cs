namespace ActorBroker.Coordination.Assignors;

/// <summary>
/// The assignor of streams groups (KIP-1071). Tasks stay where they are, or go where their state is, as long as no member has more than its share; the others go to the
/// processes with the fewest tasks for each member. No process has a task twice.
/// </summary>
public sealed class StickyTaskAssignor
{
    private readonly TaskAssignorInput input;
    private readonly List<TaskOwner> owners;
    private readonly List<TaskProcess> processes;
    private readonly Dictionary<TaskId, TaskOwner> previousActive = [];
    private readonly Dictionary<TaskId, List<TaskOwner>> previousStandby = [];
    private readonly TaskId[] tasks;
    private readonly TaskQuota activeQuota;
    private readonly TaskQuota totalQuota;
    private long turns;

    private StickyTaskAssignor(TaskAssignorInput input)
    {
        this.input = input;
        tasks = [.. input.Tasks.Order()];
        processes = [.. input.Members.Values.Select(static member => member.ProcessId).Distinct().Order(StringComparer.Ordinal).Select(static id => new TaskProcess(id))];
        var byId = processes.ToDictionary(static process => process.Id);
        owners = [.. input.Members.OrderBy(static member => member.Key, StringComparer.Ordinal).Select(member => new TaskOwner(member.Key, byId[member.Value.ProcessId]))];
        activeQuota = new TaskQuota(tasks.Length, owners.Count);
        totalQuota = new TaskQuota(tasks.Length + (input.StandbyReplicas * tasks.Count(IsStateful)), owners.Count);
        foreach (var owner in owners)
        {
            Remember(owner, input.Members[owner.MemberId].Assigned);
        }
    }

    /// <returns>The tasks of each member, by member id. Each member has an entry.</returns>
    public static IReadOnlyDictionary<string, TaskAssignment> Assign(TaskAssignorInput input)
    {
        var assignor = new StickyTaskAssignor(input);
        if (assignor.owners.Count > 0)
        {
            assignor.AssignActive();
            assignor.AssignStandby();
        }

        return assignor.owners.ToDictionary(static owner => owner.MemberId, static owner => new TaskAssignment(owner.Active, owner.Standby));
    }

    private bool IsStateful(TaskId task) => input.StatefulSubtopologies.Contains(task.Subtopology);

    private void Remember(TaskOwner owner, TaskAssignment assigned)
    {
        foreach (var task in assigned.Active)
        {
            previousActive.TryAdd(task, owner);
        }

        foreach (var task in assigned.Standby)
        {
            if (!previousStandby.TryGetValue(task, out var ofTask))
            {
                previousStandby.Add(task, ofTask = []);
            }

            ofTask.Add(owner);
        }
    }

    private void AssignActive()
    {
        // All subtopologies have a turn before one of them fills a member's share.
        var moved = new List<TaskId>();
        foreach (var task in tasks.OrderBy(static task => task.Partition).ThenBy(static task => task.Subtopology, StringComparer.Ordinal))
        {
            if (previousActive.TryGetValue(task, out var owner) && owner.Active.Count < activeQuota.Value)
            {
                GiveActive(task, owner);
            }
            else
            {
                moved.Add(task);
            }
        }

        var free = new List<TaskId>();
        foreach (var task in moved)
        {
            if (previousStandby.GetValueOrDefault(task)?.MinBy(static owner => owner.Order) is { } owner && owner.Active.Count < activeQuota.Value)
            {
                GiveActive(task, owner);
            }
            else
            {
                free.Add(task);
            }
        }

        foreach (var task in free.Order())
        {
            GiveActive(task, LeastLoaded(processes));
        }
    }

    private void AssignStandby()
    {
        var free = new List<(TaskId Task, int Copies)>();
        foreach (var task in tasks.Where(IsStateful))
        {
            var copies = input.StandbyReplicas;
            while (copies > 0 && PreviousWithRoom(task) is { } owner)
            {
                GiveStandby(task, owner);
                copies--;
            }

            free.Add((task, copies));
        }

        foreach (var (task, copies) in free.OrderBy(static item => item.Task.Subtopology, StringComparer.Ordinal).ThenByDescending(static item => item.Task.Partition))
        {
            for (var copy = 0; copy < copies && processes.Any(process => !process.Tasks.Contains(task)); copy++)
            {
                GiveStandby(task, LeastLoaded(processes.Where(process => !process.Tasks.Contains(task))));
            }
        }
    }

    /// <summary>Who has the state of the task on its disk, and may have it as a standby task now.</summary>
    private TaskOwner? PreviousWithRoom(TaskId task)
    {
        return previousActive.TryGetValue(task, out var active) && HasRoom(active)
            ? active
            : previousStandby.GetValueOrDefault(task)?.Where(HasRoom).MinBy(static owner => owner.Order);

        bool HasRoom(TaskOwner owner) => !owner.Process.Tasks.Contains(task) && owner.Count < totalQuota.Value;
    }

    private TaskOwner LeastLoaded(IEnumerable<TaskProcess> among)
    {
        var owner = among.MinBy(static process => process.Order)!.Owners.MinBy(static owner => (owner.Count, owner.Turn))!;
        owner.Turn = owner.Process.Turn = ++turns;
        return owner;
    }

    private void GiveActive(TaskId task, TaskOwner owner)
    {
        owner.Active.Add(task);
        activeQuota.Count(owner.Active.Count);
        OnGiven(task, owner);
    }

    private void GiveStandby(TaskId task, TaskOwner owner)
    {
        owner.Standby.Add(task);
        OnGiven(task, owner);
    }

    private void OnGiven(TaskId task, TaskOwner owner)
    {
        owner.Process.Tasks.Add(task);
        totalQuota.Count(owner.Count);
    }
}
