using Microsoft.Extensions.Logging.Abstractions;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Stream;
using Streamiz.Kafka.Net.Table;

namespace StreamsWorker;

/// <summary>The workloads in Streamiz.</summary>
internal static class StreamizWorkloads
{
    /// <summary>Returns the function that stops the application.</summary>
    public static async Task<Func<Task>> StartAsync(WorkloadRun run)
    {
        var builder = new StreamBuilder();
        var input = builder.Stream<string, string>(run.Input);
        var output = run.Workload switch
        {
            "map-filter" => input.MapValues(static (value, _) => value.ToUpperInvariant()).Filter(static (_, value, _) => value[^1] < '5'),
            "count" => input.GroupByKey().Count(InMemory.As<string, long>("state").WithValueSerdes(new Int64SerDes()).WithCachingEnabled())
                .ToStream().MapValues(static (count, _) => $"{count}"),
            "windowed-sum" => input.GroupByKey().WindowedBy(TumblingWindowOptions.Of(WorkloadRun.WindowMs))
                .Aggregate(
                    static () => 0L, static (_, value, sum) => sum + value.Length,
                    InMemoryWindows.As<string, long>("state").WithValueSerdes(new Int64SerDes()).WithCachingEnabled())
                .ToStream().Map(static (window, sum, _) => KeyValuePair.Create($"{window.Key}@{window.Window.StartMs}", $"{sum}")),
            "table-join" => input.Join(
                builder.Table(WorkloadRun.Table, InMemory.As<string, string>("state")), static (value, row) => value + row),
            _ => throw new ArgumentException($"Unknown workload: {run.Workload}"),
        };
        output.To<StringSerDes, StringSerDes>(run.Output);
        var streams = new KafkaStream(builder.Build(), new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = run.Id,
            BootstrapServers = run.Bootstrap,
            StateDir = run.StateDirectory,
            Guarantee = run.IsExactlyOnce ? ProcessingGuarantee.EXACTLY_ONCE : ProcessingGuarantee.AT_LEAST_ONCE,
            CommitIntervalMs = run.CommitIntervalMs,
            DefaultStateStoreCacheMaxBytes = WorkloadRun.CacheBytesPerTask,
            AutoOffsetReset = Confluent.Kafka.AutoOffsetReset.Earliest,
            LingerMs = 100,
            BatchSize = 65536,
            Logger = NullLoggerFactory.Instance,
        });
        await streams.StartAsync();
        return () => Task.Run(streams.Dispose);
    }
}
