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
    private readonly Dictionary<TaskId, TaskOwner> previousWarmup = [];
    private readonly Dictionary<TaskId, TaskOwner> activeOwners = [];
    private readonly bool hasRacks;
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
            Remember(owner, MemberOf(owner));
        }

        hasRacks = processes.Exists(static process => process.Location.Any(static value => value is not null));
    }

    /// <returns>The tasks of each member, by member id. Each member has an entry.</returns>
    public static IReadOnlyDictionary<string, TaskAssignment> Assign(TaskAssignorInput input)
    {
        var assignor = new StickyTaskAssignor(input);
        if (assignor.owners.Count > 0)
        {
            assignor.AssignActive();
            assignor.DeferMoves();
            assignor.AssignStandby();
        }

        return assignor.owners.ToDictionary(
            static owner => owner.MemberId, static owner => new TaskAssignment(owner.Active, owner.Standby) { Warmup = owner.Warmup });
    }

    private bool IsStateful(TaskId task) => input.StatefulSubtopologies.Contains(task.Subtopology);

    private TaskAssignorMember MemberOf(TaskOwner owner) => input.Members[owner.MemberId];

    private long OffsetOf(TaskOwner owner, TaskId task) => MemberOf(owner).Offsets.GetValueOrDefault(task, -1);

    private bool WasReplicating(TaskOwner owner, TaskId task) =>
        MemberOf(owner).Assigned.Standby.Contains(task) || MemberOf(owner).Assigned.Warmup.Contains(task);

    private void Remember(TaskOwner owner, TaskAssignorMember member)
    {
        var assigned = member.Assigned;
        owner.Process.Location = member.Location;
        foreach (var task in assigned.Warmup)
        {
            previousWarmup.TryAdd(task, owner);
        }

        foreach (var task in assigned.Active)
        {
            previousActive.TryAdd(task, owner);
        }

        foreach (var task in assigned.Standby.Union(assigned.Warmup).Union(member.Offsets.Keys).Except(assigned.Active))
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
            // A task that is warming up continues its move, so that the restored state is not wasted.
            var owner = previousWarmup.GetValueOrDefault(task) is { } warming && warming.Active.Count < activeQuota.Value
                ? warming
                : previousActive.GetValueOrDefault(task);
            if (owner is not null && owner.Active.Count < activeQuota.Value)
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
            if (BestWithState(task, candidate => candidate.Active.Count < activeQuota.Value) is { } owner)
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
            // The average load of a process can hide a member that has too few tasks.
            var fewest = owners.Min(static owner => owner.Count);
            GiveActive(task, LeastLoaded(processes.Where(process => process.Owners.Exists(owner => owner.Count == fewest))));
        }
    }

    /// <summary>Leaves each stateful task with a member that has its state until the new owner has caught up.</summary>
    private void DeferMoves()
    {
        var available = input.WarmupReplicas;
        if (available == 0)
        {
            return;
        }

        foreach (var task in tasks.Where(IsStateful).OrderByDescending(task => previousWarmup.GetValueOrDefault(task) == activeOwners[task]))
        {
            var next = activeOwners[task];
            var holder = previousActive.GetValueOrDefault(task) ?? previousStandby.GetValueOrDefault(task)
                ?.Where(owner => owner == next || WasReplicating(owner, task))
                .MaxBy(owner => (OffsetOf(owner, task), MemberOf(owner).Assigned.Standby.Contains(task), owner == next));
            if (holder is null || holder.Process == next.Process || !MemberOf(next).NeedsWarmup(task))
            {
                continue;
            }

            next.Active.Remove(task);
            holder.Active.Add(task);
            holder.Process.Tasks.Add(task);
            activeOwners[task] = holder;
            if (available-- > 0)
            {
                next.Warmup.Add(task);
            }
            else
            {
                next.Process.Tasks.Remove(task);
            }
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
                GiveStandby(task, LeastLoaded(StandbyCandidates(task)));
            }
        }
    }

    /// <summary>Who has the state of the task on its disk, and may have it as a standby task now.</summary>
    private TaskOwner? PreviousWithRoom(TaskId task)
    {
        var allowed = hasRacks ? StandbyCandidates(task).ToHashSet() : null;
        return previousActive.TryGetValue(task, out var active) && HasRoom(active) ? active : BestWithState(task, HasRoom);

        bool HasRoom(TaskOwner owner) =>
            (allowed?.Contains(owner.Process) ?? !owner.Process.Tasks.Contains(task)) && owner.Count < totalQuota.Value;
    }

    private IEnumerable<TaskProcess> StandbyCandidates(TaskId task)
    {
        var candidates = processes.Where(process => !process.Tasks.Contains(task));
        return !hasRacks ? candidates : StandbyRacks.Farthest(
            candidates, activeOwners[task].Process, processes.FindAll(process => process.Owners.Exists(one => one.Standby.Contains(task))));
    }

    /// <summary>
    /// Prefers standby owners, then higher offsets. A later candidate wins only if both it and its process have less load.
    /// </summary>
    private TaskOwner? BestWithState(TaskId task, Func<TaskOwner, bool> isEligible) => previousStandby.GetValueOrDefault(task)
        ?.Where(isEligible)
        .OrderByDescending(owner => (WasReplicating(owner, task), OffsetOf(owner, task)))
        .ThenBy(static owner => owner.Order)
        .Aggregate(default(TaskOwner), static (best, next) =>
            best is null || (next.Process.Load < best.Process.Load && next.Count < best.Count) ? next : best);

    private TaskOwner LeastLoaded(IEnumerable<TaskProcess> among)
    {
        var owner = among.MinBy(static process => process.Order)!.Owners.MinBy(static owner => (owner.Count, owner.Turn))!;
        owner.Turn = owner.Process.Turn = ++turns;
        return owner;
    }

    private void GiveActive(TaskId task, TaskOwner owner)
    {
        owner.Active.Add(task);
        activeOwners[task] = owner;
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
