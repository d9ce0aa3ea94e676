using ActorBroker.Coordination.Assignors;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Coordination.Tests.Assignors;

/// <summary>Tasks of streams groups. Members are written as <c>member@process</c>.</summary>
public sealed class StickyTaskAssignorTests
{
    private const int Groups = 1_000;

    private static readonly string[] Subtopologies = ["0", "1", "2"];

    [Fact]
    public void Tasks_are_shared_out_evenly()
    {
        var answer = Assign(0, ["a@1", "b@2", "c@2"], Tasks(7));

        Assert.Equal([2, 2, 3], answer.Values.Select(static tasks => tasks.Active.Count).Order());
    }

    [Fact]
    public void A_task_stays_with_its_member_and_a_new_member_gets_what_is_above_the_share()
    {
        var before = Assign(0, ["a@1", "b@2"], Tasks(6));

        var after = Assign(0, ["a@1", "b@2", "c@3"], Tasks(6), before);

        Assert.All(before, member => Assert.Subset(member.Value.Active.ToHashSet(), after[member.Key].Active.ToHashSet()));
        Assert.All(after.Values, static tasks => Assert.Equal(2, tasks.Active.Count));
    }

    [Fact]
    public void The_member_that_kept_the_state_takes_over()
    {
        var tasks = Tasks(3);
        var before = new Dictionary<string, TaskAssignment>
        {
            ["b"] = new(new HashSet<TaskId> { tasks[1] }, new HashSet<TaskId>()),
            ["c"] = new(new HashSet<TaskId> { tasks[2] }, new HashSet<TaskId> { tasks[0] }),
        };

        var after = Assign(1, ["b@2", "c@3"], tasks, before);

        Assert.Equal([tasks[0], tasks[2]], after["c"].Active.Order());
    }

    [Fact]
    public void There_are_no_more_copies_than_processes_and_none_of_what_has_no_state()
    {
        var answer = Assign(2, ["a@1", "b@1", "c@2"], [.. Tasks(4), new TaskId("stateless", 0)]);

        var copies = answer.Values.SelectMany(static tasks => tasks.Standby).CountBy(static task => task).ToDictionary();
        Assert.Equal(Tasks(4).ToDictionary(static task => task, static _ => 1), copies);
    }

    [Fact]
    public void Every_group_has_each_task_once_and_no_process_has_two_copies() => Check.One(Config.QuickThrowOnFailure.WithMaxTest(Groups), Prop.ForAll(Inputs().ToArbitrary(), static input =>
    {
        var answer = StickyTaskAssignor.Assign(input);

        Assert.Equal(input.Members.Keys.Order(), answer.Keys.Order());
        var active = answer.Values.SelectMany(static tasks => tasks.Active).ToList();
        Assert.Equal(input.Tasks.Order(), active.Order());
        Assert.True(answer.Values.Max(static tasks => tasks.Active.Count) <= active.Count / answer.Count + 2, "one member has far more than the others");
        foreach (var process in answer.GroupBy(member => input.Members[member.Key].ProcessId, static member => member.Value))
        {
            Assert.Distinct(process.SelectMany(static tasks => tasks.Active.Concat(tasks.Standby)));
        }

        var processes = input.Members.Values.Select(static member => member.ProcessId).Distinct().Count();
        var copies = Math.Min(input.StandbyReplicas, processes - 1);
        Assert.Equal(input.Tasks.Count(task => input.StatefulSubtopologies.Contains(task.Subtopology)) * copies, answer.Values.Sum(static tasks => tasks.Standby.Count));
    }));

    private static TaskId[] Tasks(int count) => [.. Enumerable.Range(0, count).Select(static partition => new TaskId("0", partition))];

    private static IReadOnlyDictionary<string, TaskAssignment> Assign(int standbyReplicas, string[] members, TaskId[] tasks, IReadOnlyDictionary<string, TaskAssignment>? before = null) =>
        StickyTaskAssignor.Assign(new TaskAssignorInput(
            members.Select(static member => member.Split('@')).ToDictionary(
                static member => member[0], member => new TaskAssignorMember(member[1], before?.GetValueOrDefault(member[0]) ?? TaskAssignment.Empty)),
            tasks, new HashSet<string> { "0" }, standbyReplicas));

    private static Gen<TaskAssignorInput> Inputs()
    {
        var task = from subtopology in Gen.Elements(Subtopologies) from partition in Gen.Choose(0, 7) select new TaskId(subtopology, partition);
        var member = from process in Gen.Choose(1, 4)
                     from active in task.ArrayOf(4)
                     from standby in task.ArrayOf(4)
                     select new TaskAssignorMember($"p{process}", new TaskAssignment(active.ToHashSet(), standby.ToHashSet()));
        return from size in Gen.Choose(1, 8)
               from members in member.ArrayOf(size)
               from counts in Gen.Choose(0, 6).ArrayOf(Subtopologies.Length)
               from stateful in Gen.SubListOf(Subtopologies)
               from standbyReplicas in Gen.Choose(0, 2)
               select new TaskAssignorInput(
                   members.Index().ToDictionary(static item => $"m{item.Index}", static item => item.Item),
                   [.. Subtopologies.Zip(counts).SelectMany(static part => Enumerable.Range(0, part.Second).Select(partition => new TaskId(part.First, partition)))],
                   stateful.ToHashSet(), standbyReplicas);
    }
}
