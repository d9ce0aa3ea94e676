using ActorBroker.Harness;
using ActorBroker.Services.Runtime;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Services.Tests;

public sealed class SharedDelayTests
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(100);

    private readonly FakeTimeProvider time = new();
    private readonly List<string> done = [];

    [Fact]
    public void A_later_action_runs_with_the_first_and_does_not_postpone_it()
    {
        var delay = new SharedDelay(time, Delay);
        delay.Add(() => done.Add("last"), isLast: true);
        delay.Add(() => done.Add("first"));
        time.Advance(Delay / 2);
        delay.Add(() => done.Add("second"));
        Assert.Empty(done);

        time.Advance(Delay / 2);

        Assert.Equal(["first", "second", "last"], done);
    }

    [Fact]
    public void An_action_that_another_one_adds_runs_once_after_a_new_delay()
    {
        var delay = new SharedDelay(time, Delay);
        delay.Add(() => delay.Add(() => done.Add("next")));
        time.Advance(Delay);
        Assert.Empty(done);

        time.Advance(3 * Delay);

        Assert.Equal(["next"], done);
    }

    [Fact]
    public async Task A_canceled_wait_does_not_affect_the_others()
    {
        var delay = new SharedDelay(time, Delay);
        using var stop = new CancellationTokenSource();
        var canceled = delay.NextAsync(stop.Token);
        var other = delay.NextAsync(default);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        Assert.False(other.IsCompleted);

        time.Advance(Delay);

        await other.WaitAsync(Eventually.Deadline);
    }
}
