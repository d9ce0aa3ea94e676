using System.Globalization;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.StreamsGroups;

namespace ActorBroker.Streams;

/// <summary>
/// The leader's decision for one generation of a classic group. The broker's assignor computes the targets, and a member is
/// granted an active task of its target only when no other member owns it. Has no I/O.
/// </summary>
internal sealed class ClassicRebalance(
    IReadOnlyDictionary<string, ClassicSubscription> members, StreamsTopology topology, ConfiguredTopology setup, StreamsOptions options)
{
    private const int DefaultWarmupReplicas = 2;
    private const long DefaultAcceptableLag = 10_000;

    private readonly long acceptableLag = options.AcceptableRecoveryLag ?? DefaultAcceptableLag;

    private readonly HashSet<TaskId> tasks = !setup.IsReady ? []
        : [.. setup.TaskCounts.SelectMany(static part => Enumerable.Range(0, part.Value), static (part, i) => new TaskId(part.Key, i))];

    /// <summary>The highest changelog offsets that any member knows of.</summary>
    private readonly Dictionary<StreamTaskId, long> endOffsets = members.Values.SelectMany(static member => member.Progress)
        .GroupBy(static task => task.Key, static task => task.Value.Offset + (task.Value.Lag ?? 0))
        .ToDictionary(static task => task.Key, static task => task.Max());

    /// <summary>Returns the assignments by member id.</summary>
    public Dictionary<string, ClassicAssignment> Assign(int generation)
    {
        var targets = AreTargetsCurrent()
            ? members.ToDictionary(static member => member.Key, static member => member.Value.Target)
            : Compute(generation);
        var owners = members.SelectMany(static member => member.Value.Owned.Active, static (member, task) => (Id: member.Key, Task: task))
            .ToLookup(static owner => owner.Task, static owner => owner.Id);
        var granted = targets.ToDictionary(static target => target.Key, target => Grant(target.Key, target.Value.Tasks, owners));
        var endpoints = members.Where(static member => member.Value.Endpoint is not null)
            .GroupBy(static member => member.Value.Endpoint!, member => granted[member.Key])
            .Select(static threads => (threads.Key, threads.Aggregate(static (all, next) => all.Union(next)))).ToList();
        return members.Keys.ToDictionary(
            static id => id, id => new ClassicAssignment(granted[id], targets[id], acceptableLag, setup.Problem, endpoints));
    }

    private static TaskId ToCore(StreamTaskId task) => new($"{task.Subtopology}", task.Partition);

    private static StreamTaskId FromCore(TaskId task) => new(int.Parse(task.Subtopology, CultureInfo.InvariantCulture), task.Partition);

    private static HashSet<TaskId> ToCore(IEnumerable<StreamTaskId> tasks) => [.. tasks.Select(ToCore)];

    /// <summary>Targets stay fixed while the members hand their tasks over, or a task could be sent back halfway.</summary>
    private bool AreTargetsCurrent()
    {
        var generation = members.Values.First().Target.Generation;
        var active = members.Values.SelectMany(static member => member.Target.Tasks.Active).ToList();
        return members.Values.All(member => member.Target.Generation == generation && member.Target.MemberCount == members.Count
                && member.Target.Tasks.Warmup.All(task => NeedsWarmup(member, task)))
            && active.Count == tasks.Count && tasks.SetEquals(ToCore(active));
    }

    private bool NeedsWarmup(ClassicSubscription member, StreamTaskId task)
    {
        var progress = member.Progress.GetValueOrDefault(task);
        return (progress.Lag ?? (endOffsets.GetValueOrDefault(task) - progress.Offset)) > acceptableLag;
    }

    private Dictionary<string, ClassicTarget> Compute(int generation)
    {
        var input = new TaskAssignorInput(
            members.ToDictionary(static member => member.Key, member => InputOf(member.Value)), tasks,
            topology.Subtopologies.Where(static part => part.ChangelogTopics.Count > 0).Select(static part => part.Id).ToHashSet(),
            Math.Min(options.StandbyReplicas ?? 0, members.Count - 1))
        { WarmupReplicas = options.WarmupReplicas ?? DefaultWarmupReplicas };
        return StickyTaskAssignor.Assign(input).ToDictionary(
            static member => member.Key, member => new ClassicTarget(generation, members.Count, Convert(member.Value)));

        static ThreadAssignment Convert(TaskAssignment tasks) =>
            new(tasks.Active.Select(FromCore), tasks.Standby.Select(FromCore), tasks.Warmup.Select(FromCore));
    }

    private TaskAssignorMember InputOf(ClassicSubscription member)
    {
        var previous = member.Target.Tasks;
        var assigned = new TaskAssignment(ToCore(previous.Active), ToCore(previous.Standby)) { Warmup = ToCore(previous.Warmup) };
        return new TaskAssignorMember(member.ProcessId, assigned)
        {
            Offsets = member.Progress.ToDictionary(static task => ToCore(task.Key), static task => task.Value.Offset),
            Location = [member.Rack],
            NeedsWarmup = task => NeedsWarmup(member, FromCore(task)),
        };
    }

    /// <summary>A copy of a withheld task keeps following its changelog until it can become active.</summary>
    private ThreadAssignment Grant(string memberId, ThreadAssignment target, ILookup<StreamTaskId, string> owners)
    {
        var withheld = target.Active.Where(task => owners[task].Any(owner => owner != memberId)).ToList();
        return new ThreadAssignment(
            target.Active.Except(withheld), target.Standby, target.Warmup.Concat(withheld.Intersect(members[memberId].Owned.Copies)));
    }
}
