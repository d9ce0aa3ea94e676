using ActorBroker.Server.Tests.Network;
using ActorBroker.Server.Transactions;

namespace ActorBroker.Server.Tests.Transactions;

public sealed class CommitGateTests
{
    private readonly ManualTime time = new();
    private readonly Guid id = Guid.NewGuid();
    private int started;

    [Fact]
    public async Task A_hold_waits_for_running_commits_and_delays_new_ones_until_every_hold_is_released()
    {
        var (gate, other) = (new CommitGate(time, static () => false), Guid.NewGuid());
        gate.Enter(() => started++);
        var hold = gate.HoldAsync(id);
        gate.Enter(() => started++);
        Assert.Equal((false, 1), (hold.IsCompleted, started));

        gate.Exit();

        Assert.True(await hold && await gate.HoldAsync(other));
        Assert.Equal((true, 1), (gate.Release(id), started));
        Assert.Equal((true, 2), (gate.Release(other), started));
    }

    [Fact]
    public async Task A_hold_expires_if_markers_stay_pending_and_its_release_reports_that()
    {
        var gate = new CommitGate(time, static () => true);
        var hold = gate.HoldAsync(id);
        gate.Enter(() => started++);
        Assert.Equal((false, 0), (hold.IsCompleted, started));

        time.Advance(CommitGate.MaxHold);

        Assert.Equal(1, started);
        while (!hold.IsCompleted)
        {
            time.Advance(CommitGate.MaxHold);
            await Task.Yield();
        }

        Assert.False(await hold || gate.Release(id));
    }
}
