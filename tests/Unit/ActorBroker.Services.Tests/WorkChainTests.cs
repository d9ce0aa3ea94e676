using ActorBroker.Harness;
using ActorBroker.Platform;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Services.Tests;

/// <summary>A chain gives way to a busy pool and to the clock, so these tests repeat an attempt until it is undisturbed.</summary>
public sealed class WorkChainTests
{
    [Fact]
    public Task A_request_and_its_reply_stay_on_the_thread_that_has_read_the_request() => OnNewThreadsUntil(() =>
    {
        var client = NewMailbox();
        var queue = NewMailbox();
        Thread? requested = null;
        Thread? replied = null;
        client.Dispatch(() => queue.Post(() =>
        {
            requested = Thread.CurrentThread;
            client.Post(() => replied = Thread.CurrentThread);
        }));
        return requested == Thread.CurrentThread && replied == Thread.CurrentThread;
    });

    [Fact]
    public Task Only_the_outermost_scope_executes_runs() => OnNewThreadsUntil(() =>
    {
        var run = new RecordedRun();
        using (WorkChain.Services.Begin())
        {
            using (WorkChain.Services.Begin())
            {
                WorkChain.Services.Schedule(run);
            }

            Assert.NotSame(Thread.CurrentThread, run.Thread);
        }

        return run.Thread == Thread.CurrentThread;
    });

    [Fact]
    public Task The_pool_takes_over_from_a_blocked_thread_which_then_backs_off() => OnNewThreadsUntil(() =>
    {
        var run = new RecordedRun();
        using (WorkChain.Services.Begin())
        {
            if (!WorkChain.Services.TryAdd(run))
            {
                return false;
            }

            Assert.True(SpinWait.SpinUntil(() => run.Thread is not null, Eventually.Deadline));
        }

        using var next = WorkChain.Services.Begin();
        Assert.False(WorkChain.Services.TryAdd(new RecordedRun()));
        return true;
    });

    [Fact]
    public Task A_mailbox_that_always_has_work_releases_the_thread() => OnNewThreadsUntil(() =>
    {
        var mailbox = NewMailbox();
        var released = new TaskCompletionSource();
        mailbox.Dispatch(Repeat);
        return released.TrySetResult();

        void Repeat() => mailbox.Post(released.Task.IsCompleted ? null : Repeat);
    });

    [Fact]
    public Task A_wide_fan_out_is_shared_with_the_pool() => OnNewThreadsUntil(() =>
    {
        var runs = Enumerable.Range(0, 3 * WorkChain.Services.MaxWaiting).Select(_ => new RecordedRun()).ToList();
        using (WorkChain.Services.Begin())
        {
            runs.ForEach(WorkChain.Services.Schedule);
        }

        Assert.True(SpinWait.SpinUntil(() => runs.TrueForAll(run => run.Thread is not null), Eventually.Deadline));
        return runs.Count(run => run.Thread == Thread.CurrentThread) == WorkChain.Services.MaxWaiting;
    });

    [Fact]
    public void No_chain_or_batch_opens_under_a_lock()
    {
        using (new CountedLock().Enter())
        {
            Assert.ThrowsAny<InvalidOperationException>(() => NewMailbox().Dispatch(() => Assert.Fail("The item has run.")));
            Assert.ThrowsAny<InvalidOperationException>(() => WorkChain.Replicas.TryOpen());
            Assert.ThrowsAny<InvalidOperationException>(() => WorkChain.Cluster.Run(new RecordedRun()));
            Assert.ThrowsAny<InvalidOperationException>(() => IoBatch.Begin().Dispose());
        }

        var run = new RecordedRun();
        WorkChain.Cluster.Run(run);
        Assert.Same(Thread.CurrentThread, run.Thread);
    }

    private static ConnectionMailbox NewMailbox() => new(() => { }, error => Assert.Fail($"{error}"));

    private static Task OnNewThreadsUntil(Func<bool> attempt) => Eventually.Holds(() =>
        Task.Factory.StartNew(attempt, default, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(Eventually.Deadline));

    private sealed class RecordedRun : IThreadPoolWorkItem
    {
        private volatile Thread? thread;

        public Thread? Thread => thread;

        public void Execute() => thread = Thread.CurrentThread;
    }
}
