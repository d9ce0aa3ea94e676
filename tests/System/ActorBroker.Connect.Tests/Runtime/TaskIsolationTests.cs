using ActorBroker.Client;
using ActorBroker.Connect.Runtime;
using ActorBroker.Records;

namespace ActorBroker.Connect.Tests.Runtime;

public sealed class TaskIsolationTests(RuntimeNode node) : RuntimeTest(node)
{
    [Fact]
    public async Task The_shared_pool_replaces_the_threads_that_a_plug_in_blocks()
    {
        const int Count = 16;
        var (release, blocked) = (new ManualResetEventSlim(), 0);
        await ProduceAsync("a");
        var script = new TaskScript { OnRecord = (_, _) => Task.WhenAll(Enumerable.Range(0, Count).Select(_ => Task.Run(Block))) };
        try
        {
            await Start(Sink, script).UntilAsync(_ => Volatile.Read(ref blocked) == Count);

            ThreadPool.GetMinThreads(out var threads, out _);
            Assert.InRange(threads, Environment.ProcessorCount + Count, int.MaxValue);
        }
        finally
        {
            release.Set();
        }

        void Block()
        {
            Interlocked.Increment(ref blocked);
            release.Wait();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_memory_budget_limits_a_batch_after_decompression(bool inHeader)
    {
        Worker = Worker with { MemoryBudgetBytes = 256 << 10 };
        await CreateAsync(Name, 1, ("compression.type", "gzip"));
        var large = new byte[100_000];
        RecordHeader[] headers = inHeader ? [new("h", large)] : [];
        await ProduceAsync(Enumerable.Repeat(new ProducerRecord(Name, null, inHeader ? new byte[1] : large, Headers: headers), 5));

        var task = Start($"{Sink} header.converter=ByteArrayConverter");
        await task.UntilAsync(script => script.Written.Count == 5);
        await task.StopAsync();

        Assert.Equal(5, task.Handle.Statistics[TaskCounter.Batches]);
    }
}
