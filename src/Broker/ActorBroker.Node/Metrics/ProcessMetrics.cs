using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Node.Metrics;

/// <summary>What the process takes, under the names that exporters of Prometheus use, and, where dashboards for Kafka ask for them, under those of a Java machine.</summary>
internal static class ProcessMetrics
{
    public const string MeterName = "ActorBroker.Process";

    private static readonly TimeSpan IdleWindow = TimeSpan.FromSeconds(5);

    /// <param name="maxFiles">Files that the process may have open.</param>
    public static void Declare(NodeMeters meters, int maxFiles)
    {
        var meter = meters.Create(MeterName);
        meter.CreateObservableCounter("process.cpu.seconds", static () => Environment.CpuUsage.TotalTime.TotalSeconds,
            description: "Total CPU time");
        meter.CreateObservableGauge("process.resident.memory.bytes", static () => Environment.WorkingSet, description: "Resident memory");
        meter.CreateObservableGauge("process.start.time.seconds", StartTime,
            description: "Process start time in seconds since the Unix epoch");
        meter.CreateObservableGauge("process.open.fds", OpenFiles.Count, description: "Open file descriptors");
        meter.CreateObservableGauge("process.max.fds", () => maxFiles, description: "Maximum number of open file descriptors");
        meter.CreateObservableGauge("jvm.memory.bytes.used", Memory,
            description: "Memory used, by area: the managed heap and the rest of the process (named for Kafka dashboards)");
        meter.CreateObservableUpDownCounter(
            "jvm.gc.collection.seconds.sum", static () => new Measurement<double>(GC.GetTotalPauseDuration().TotalSeconds, new KeyValuePair<string, object?>("gc", "all")),
            description: "Total garbage collection pause time (named for Kafka dashboards)");
        meter.CreateObservableUpDownCounter(
            "jvm.gc.collection.seconds.count",
            static () => new Measurement<long>(GC.CollectionCount(0), new KeyValuePair<string, object?>("gc", "all")),
            description: "Garbage collections");
        var idle = new IdleShare();
        meter.CreateObservableGauge(
            "kafka.server.kafkarequesthandlerpool.requesthandleravgidlepercent", idle.Read,
            description: "Fraction of CPU capacity that the node leaves idle, from 0 to 1; there are no dedicated request handler threads");
        meter.CreateObservableGauge("kafka.network.socketserver.networkprocessoravgidlepercent", idle.Read,
            description: "Fraction of CPU capacity that the node leaves idle, from 0 to 1; the same value as for request handlers");
        meter.CreateObservableGauge("kafka.network.requestchannel.requestqueuesize", static () => ThreadPool.PendingWorkItemCount,
            description: "Work items queued in the thread pool; there is no separate request queue");
    }

    private static double StartTime()
    {
        using var process = Process.GetCurrentProcess();
        return new DateTimeOffset(process.StartTime).ToUnixTimeMilliseconds() / 1_000.0;
    }

    private static IEnumerable<Measurement<long>> Memory()
    {
        var heap = GC.GetTotalMemory(forceFullCollection: false);
        yield return new(heap, new KeyValuePair<string, object?>("area", "heap"));
        yield return new(Math.Max(0, Environment.WorkingSet - heap), new KeyValuePair<string, object?>("area", "nonheap"));
    }

    /// <summary>The part of the processors that was idle between the last looks. Any thread.</summary>
    private sealed class IdleShare
    {
        private readonly Lock gate = new();
        private (long At, TimeSpan Used) before = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        private double share = 1;

        public double Read()
        {
            lock (gate)
            {
                if (Stopwatch.GetElapsedTime(before.At) is var elapsed && elapsed >= IdleWindow)
                {
                    var used = Environment.CpuUsage.TotalTime;
                    share = Math.Clamp(1 - (used - before.Used) / (elapsed * Environment.ProcessorCount), 0, 1);
                    before = (Stopwatch.GetTimestamp(), used);
                }

                return share;
            }
        }
    }
}
