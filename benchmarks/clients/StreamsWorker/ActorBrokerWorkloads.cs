using System.Diagnostics;
using ActorBroker.Streams;

namespace StreamsWorker;

/// <summary>The workloads in ActorBroker.Streams.</summary>
internal static class ActorBrokerWorkloads
{
    /// <summary>Returns the function that stops the application.</summary>
    public static async Task<Func<Task>> StartAsync(WorkloadRun run, string library)
    {
        var streams = Create(run, library);
        await streams.StartAsync();
        return () => Task.WhenAll(streams.StopAsync(), streams.Completion);
    }

    /// <summary>Returns the seconds from the assignment of the tasks until they all run.</summary>
    public static async Task<double> RestoreAsync(WorkloadRun run, string library, int keys)
    {
        await using var streams = Create(run, library);
        await streams.StartAsync();
        await UntilAsync(() => streams.Tasks.Count > 0);
        var clock = Stopwatch.StartNew();
        await UntilAsync(() => streams.Tasks.Count(static task => task.Phase == StreamTaskPhase.Running) == WorkloadRun.Partitions);
        var restored = streams.Tasks.Sum(static task => task.RestoredRecords);
        return restored == keys ? clock.Elapsed.TotalSeconds : throw new InvalidDataException($"Restored {restored} of {keys} keys.");

        async Task UntilAsync(Func<bool> condition)
        {
            while (!condition())
            {
                await await Task.WhenAny(streams.Completion, Task.Delay(2));
            }
        }
    }

    private static void AddTextWorkload(StreamBuilder builder, WorkloadRun run)
    {
        var input = builder.Stream<string, string>(run.Input);
        var output = run.Workload switch
        {
            "map-filter" => input.SelectValues(static value => value.ToUpperInvariant()).Where(static (_, value) => value[^1] < '5'),
            "count" => input.GroupByKey().Count("state").ToStream().SelectValues(static count => $"{count}"),
            "windowed-sum" => input.GroupByKey().WindowedBy(TimeWindows.Tumbling(TimeSpan.FromMilliseconds(WorkloadRun.WindowMs)))
                .Aggregate(static () => 0L, static (_, value, sum) => sum + value.Length, "state")
                .ToStream().Select(static (window, sum) => ($"{window.Key}@{window.StartMs}", $"{sum}")),
            "table-join" => input.Join(builder.Table<string, string>(WorkloadRun.Table, "state"), static (value, row) => value + row),
            _ => throw new ArgumentException($"Unknown workload: {run.Workload}"),
        };
        output.To(run.Output);
    }

    private static StreamsApplication Create(WorkloadRun run, string library)
    {
        var builder = new StreamBuilder();
        if (!JsonWorkloads.TryAdd(builder, run))
        {
            AddTextWorkload(builder, run);
        }

        return new StreamsApplication(builder.Build(), new StreamsOptions
        {
            ApplicationId = run.Id,
            BootstrapServers = run.Bootstrap,
            StateDirectory = run.StateDirectory,
            Guarantee = run.IsExactlyOnce ? ProcessingGuarantee.ExactlyOnce : ProcessingGuarantee.AtLeastOnce,
            CommitInterval = TimeSpan.FromMilliseconds(run.CommitIntervalMs),
            CacheBytes = WorkloadRun.CacheBytesPerTask,
            Stores = library == "RocksDB" ? CreateRocksDb() : StoreEngine.InMemory,
        });
    }

    /// <summary>The budget is small, so that the state exceeds it.</summary>
    private static RocksDbStoreEngine CreateRocksDb()
    {
        const long budgetBytes = 32 << 20;
        if (RocksDbStoreEngine.MemoryBudgetBytes != budgetBytes)
        {
            RocksDbStoreEngine.MemoryBudgetBytes = budgetBytes;
        }

        return new RocksDbStoreEngine();
    }
}
