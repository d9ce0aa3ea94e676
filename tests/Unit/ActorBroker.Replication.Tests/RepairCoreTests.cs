using ActorBroker.Model;

namespace ActorBroker.Replication.Tests;

/// <summary>Whom a damaged replica asks.</summary>
public sealed class RepairCoreTests
{
    private static readonly Damage First = new("a.log", 0, 100);
    private static readonly Damage Second = new("a.log", 500, 100);
    private static readonly NodeId[] Others = [new(2), new(3)];

    private const long PauseMs = 30_000;

    private readonly RepairCore core = new(PauseMs);

    [Fact]
    public void The_others_are_asked_one_after_the_other_until_nobody_is_left()
    {
        var first = core.Begin([First, Second], Others, At(0));
        var second = core.Refused("it has no intact copy", At(1));
        var end = core.TimedOut(second.Attempt, At(2));

        Assert.Equal(new RepairEffect(RepairEffectKind.Ask, First, new NodeId(2), 1), first);
        Assert.Equal(new RepairEffect(RepairEffectKind.Ask, First, new NodeId(3), 2), second);
        Assert.Equal(new RepairEffect(RepairEffectKind.GiveUp, First, Reasons: "node 2: it has no intact copy; node 3: it did not respond"),
            end with { Node = default });
        Assert.False(core.IsRepairing);
    }

    [Fact]
    public void What_was_given_up_is_tried_again_after_a_pause_and_other_damage_at_once()
    {
        core.Begin([First], [], At(0));

        Assert.Equal(Second, core.Begin([First, Second], Others, At(1)).Damage);
        Assert.Equal(RepairEffectKind.None, core.Begin([First], Others, At(PauseMs - 1)).Kind);
        Assert.Equal(RepairEffectKind.Ask, core.Begin([First], Others, At(PauseMs)).Kind);
    }

    [Fact]
    public void An_answer_counts_once_and_only_from_the_node_that_was_asked()
    {
        var asked = core.Begin([First], Others, At(0));

        Assert.False(core.IsAwaited(asked.Attempt, new NodeId(3)));
        Assert.False(core.IsAwaited(asked.Attempt + 1, asked.Node));
        Assert.True(core.IsAwaited(asked.Attempt, asked.Node));
        core.Repaired();
        Assert.False(core.IsAwaited(asked.Attempt, asked.Node));
        Assert.Equal(default, core.TimedOut(asked.Attempt, At(1)));
    }

    [Fact]
    public void Nobody_is_asked_for_more_than_an_answer_can_hold() =>
        Assert.Equal($"the damaged span exceeds {RepairCore.MaxBytes} bytes",
            core.Begin([First with { Length = RepairCore.MaxBytes + 1 }], Others, At(0)).Reasons);

    [Fact]
    public void Segments_are_searched_now_and_then()
    {
        Assert.True(core.MaySearch(At(5)));
        Assert.False(core.MaySearch(At(6)));
        Assert.True(core.MaySearch(At(5 + PauseMs)));
    }

    private static MonotonicTime At(long ms) => MonotonicTime.Zero + ms;
}
