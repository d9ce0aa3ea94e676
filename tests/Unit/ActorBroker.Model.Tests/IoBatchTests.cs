using ActorBroker.Platform;

namespace ActorBroker.Model.Tests;

public sealed class IoBatchTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public void Nothing_is_deferred_outside_a_batch()
    {
        IoBatch.Begin().Dispose();

        Assert.False(IoBatch.TryDefer(new Destination()));
    }

    [Fact]
    public void Nested_batches_flush_a_destination_together()
    {
        var destination = new Destination();
        using (IoBatch.Begin())
        {
            for (var i = 0; i < 1000; i++)
            {
                using var inner = IoBatch.Begin();
                Assert.True(IoBatch.TryDefer(destination));
            }
        }

        // More than one flush happens only if the machine stalls this thread, so that the pool takes over.
        Assert.True(destination.WaitForFlush());
        Assert.InRange(destination.Flushes, 1, 5);
    }

    [Fact]
    public void A_full_batch_leaves_further_destinations_to_the_caller()
    {
        List<Destination> deferred;
        using (IoBatch.Begin())
        {
            deferred = [.. Enumerable.Range(0, 1000).Select(_ => new Destination()).Where(IoBatch.TryDefer)];
        }

        Assert.InRange(deferred.Count, 32, 200);
        Assert.All(deferred, destination => Assert.True(destination.WaitForFlush()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void The_pool_flushes_each_time_that_the_thread_blocks()
    {
        for (var i = 0; i < 2; i++)
        {
            var destination = new Destination();
            using (IoBatch.Begin())
            {
                Assert.True(IoBatch.TryDefer(destination));
                Assert.True(destination.WaitForFlush());
            }

            Assert.Equal(1, destination.Flushes);
        }
    }

    [Fact]
    public void A_batch_runs_a_few_follow_ups_and_leaves_the_rest_to_the_caller()
    {
        List<Destination> accepted;
        using (IoBatch.Begin())
        {
            accepted = [.. Enumerable.Range(0, 100).Select(_ => new Destination()).Where(IoBatch.TryFollowUp)];
        }

        Assert.InRange(accepted.Count, 2, 10);
        Assert.All(accepted, work => Assert.True(work.WaitForFlush()));
        Assert.False(IoBatch.TryFollowUp(new Destination()));
    }

    [Fact]
    public async Task A_thread_declines_follow_ups_after_a_slow_one()
    {
        // A stall of the machine can outlast the backoff, or move the follow-up to the pool.
        var attempts = Enumerable.Range(0, 5).Select(_ =>
            Task.Factory.StartNew(IsNextAccepted, default, TaskCreationOptions.LongRunning, TaskScheduler.Default));

        Assert.Contains(false, await Task.WhenAll(attempts));

        static bool IsNextAccepted()
        {
            using (IoBatch.Begin())
            {
                Assert.True(IoBatch.TryFollowUp(new SlowRead()));
            }

            using var next = IoBatch.Begin();
            return IoBatch.TryFollowUp(new Destination());
        }
    }

    private sealed class SlowRead : IThreadPoolWorkItem
    {
        public void Execute() => Thread.Sleep(100);
    }

    private sealed class Destination : IThreadPoolWorkItem
    {
        private int flushes;

        public int Flushes => Volatile.Read(ref flushes);

        public void Execute() => Interlocked.Increment(ref flushes);

        public bool WaitForFlush() => SpinWait.SpinUntil(() => Flushes > 0, Deadline);
    }
}
