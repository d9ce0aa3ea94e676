using ActorBroker.Connect.State;
using ActorBroker.Connect.Store;

namespace ActorBroker.Connect.Tests.Herding;

public sealed class ConfigReplayTests
{
    private const string Name = "orders-2";
    private static readonly Dictionary<string, string> Settings = new() { ["topic"] = "t" };
    private static readonly ConfigRecord Connector = ConfigRecord.Connector(Name, Settings, new("User:ann", "::1"));
    private static readonly ConfigRecord[] Tasks = ConfigRecord.Tasks(Name, [Settings, Settings]);

    [Fact]
    public void Tasks_take_effect_with_their_commit()
    {
        Assert.Empty(Replay([Connector, .. Tasks[..2]]).Find(Name)!.Tasks);
        Assert.True(Replay([Connector, .. Tasks]).Find(Name) is { HasCurrentTasks: true, Tasks.Count: 2 });
    }

    [Fact]
    public void Tasks_that_are_incomplete_outdated_or_from_Java_are_planned_again()
    {
        Assert.False(Replay([Connector, .. Tasks[1..]]).Find(Name)!.HasCurrentTasks);
        Assert.False(Replay([.. Tasks, Connector]).Find(Name)!.HasCurrentTasks);
        Assert.False(Replay([Connector, .. Tasks.Select(static task => task with { IsForeign = true })]).Find(Name)!.HasCurrentTasks);
    }

    [Fact]
    public void Tasks_that_outlive_a_compacted_deletion_are_no_connector() => Assert.Empty(Replay(Tasks).Connectors);

    [Fact]
    public void A_recreated_connector_inherits_only_the_producers_to_fence()
    {
        ConfigRecord[] first = [Connector, .. Tasks, ConfigRecord.Fencing(Name, 2), ConfigRecord.Target(Name, TargetState.Paused)];

        Assert.True(Replay(first).Find(Name)!.IsFenced);
        Assert.True(Replay([.. first, .. ConfigRecord.Deletion(Name), Connector]).Find(Name)
            is { ProducerCount: 2, IsFenced: false, Tasks: [], Target: TargetState.Started });
    }

    [Fact]
    public void The_target_state_of_an_old_worker_is_read() =>
        Assert.Equal(TargetState.Paused, Replay([new($"target-state-{Name}", """{"state":"PAUSED"}"""), Connector]).Find(Name)!.Target);

    [Theory]
    [InlineData("connector-orders-2", "{")]
    [InlineData("connector-orders-2", """{"properties":[]}""")]
    [InlineData("task-7", """{"properties":{}}""")]
    [InlineData("commit-orders-2", """{"tasks":-1}""")]
    [InlineData("target-state-orders-2", """{"state":"LOST"}""")]
    public void An_invalid_record_is_skipped(string key, string value)
    {
        var state = Replay([Connector, new(key, value)]);

        Assert.Equal((1, 2, 0), (state.SkippedOffset, state.Position, state.Find(Name)!.Version));
    }

    [Fact]
    public void A_former_owners_late_status_is_corrected()
    {
        var (board, task, running) = (new StatusBoard("new", isShared: true), new UnitId(Name, 0), new UnitStatus("RUNNING", "new"));
        board.Report(task, running);
        board.MarkWritten(task.StatusKey, running.Format());

        board.Replay(task.StatusKey, new UnitStatus("UNASSIGNED", "old").Format());

        Assert.Equal(running.Format(), Assert.Single(board.GetUnwritten()).Value);
    }

    private static ConfigState Replay(ConfigRecord[] records) =>
        records.Aggregate(new ConfigState(), static (state, record) => state.Apply(record, state.Position));
}
