using System.Diagnostics;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Engine.Tests;

public sealed class NearbyExecutorTests
{
    private const int Turns = 5_000;

    private readonly ExecutorService executor = new NearbyExecutor(Config.Empty, null!).Produce("replicas");

    [Fact]
    public async Task Other_work_of_the_pool_does_not_wait_behind_all_turns()
    {
        var done = 0;
        var all = new TaskCompletionSource();
        var other = new TaskCompletionSource<int>();
        var turn = new ActionRunnable(() =>
        {
            // Long enough that all are there before many have run.
            for (var began = Stopwatch.GetTimestamp(); !other.Task.IsCompleted && Stopwatch.GetElapsedTime(began).TotalMilliseconds < 1;)
            {
            }

            if (Interlocked.Increment(ref done) == Turns)
            {
                all.SetResult();
            }
        });

        for (var i = 0; i < Turns; i++)
        {
            executor.Execute(turn);
        }

        ThreadPool.UnsafeQueueUserWorkItem(_ => other.SetResult(Volatile.Read(ref done)), null);

        await all.Task.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.InRange(await other.Task, 0, Turns / 2);
    }

    [Fact]
    public async Task A_blocked_run_in_the_pool_does_not_block_the_runs_queued_after_it()
    {
        using var others = new CountdownEvent(100);
        var blocked = new TaskCompletionSource<bool>();

        executor.Execute(new ActionRunnable(() => blocked.SetResult(others.Wait(TimeSpan.FromSeconds(30)))));
        for (var i = 0; i < others.InitialCount; i++)
        {
            executor.Execute(new ActionRunnable(() => others.Signal()));
        }

        Assert.True(await blocked.Task);
    }

    [Fact]
    public void A_blocked_run_does_not_block_the_runs_collected_after_it()
    {
        using var secondRan = new ManualResetEventSlim();
        var ranWhileBlocked = false;
        var turns = new NearbyTurns();
        using var firstEnded = new ManualResetEventSlim();

        turns.Begin();
        executor.Execute(new ActionRunnable(() =>
        {
            ranWhileBlocked = secondRan.Wait(TimeSpan.FromSeconds(30));
            firstEnded.Set();
        }));
        executor.Execute(new ActionRunnable(secondRan.Set));
        turns.End();

        Assert.True(firstEnded.Wait(TimeSpan.FromSeconds(60)));
        Assert.True(ranWhileBlocked);
    }
}
