using ActorBroker.Platform;
using Akka.Actor;

namespace ActorBroker.Engine.Tests;

public sealed class ClusterChainTests
{
    /// <summary>A chain that is preempted hands its runs over, so the test tries again.</summary>
    [Fact]
    public Task A_run_follows_its_cause_on_the_same_thread() => Eventually.Holds(() =>
    {
        var thread = 0;
        WorkChain.Cluster.Run(new Work(() => WorkChain.Cluster.Schedule(new Work(() => thread = Environment.CurrentManagedThreadId))));
        return thread == Environment.CurrentManagedThreadId;
    });

    [Fact]
    public async Task No_run_is_lost_when_a_chain_overflows_and_fails()
    {
        var runs = 0;

        Assert.Throws<IOException>(() => WorkChain.Cluster.Run(new Work(() =>
        {
            for (var count = 0; count < 100; count++)
            {
                WorkChain.Cluster.Schedule(new Work(() => Interlocked.Increment(ref runs)));
            }

            throw new IOException();
        })));

        await Eventually.Holds(() => Volatile.Read(ref runs) == 100);
    }

    [Fact]
    public async Task A_run_can_block_until_one_that_it_has_caused_is_done()
    {
        using var system = ActorSystem.Create("chain", $"{ChainExecutor.Hocon}\n{HeapScheduler.Hocon}");
        using var caused = new ManualResetEventSlim();
        var dispatcher = system.Dispatchers.Lookup("akka.actor.internal-dispatcher");
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);

        dispatcher.Schedule(() =>
        {
            dispatcher.Schedule(caused.Set);
            done.SetResult(caused.Wait(Eventually.Deadline));
        });

        Assert.True(await done.Task);
    }

    private sealed class Work(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
