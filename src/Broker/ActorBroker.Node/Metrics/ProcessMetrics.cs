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
        meter.CreateObservableCounter("process.cpu.seconds", static () => Environment.CpuUsage.TotalTime.TotalSeconds, description: "Processor time");
        meter.CreateObservableGauge("process.resident.memory.bytes", static () => Environment.WorkingSet, description: "Resident memory");
        meter.CreateObservableGauge("process.start.time.seconds", StartTime, description: "When the process started, seconds since 1970");
        meter.CreateObservableGauge("process.open.fds", OpenFiles.Count, description: "Open file descriptors");
        meter.CreateObservableGauge("process.max.fds", () => maxFiles, description: "File descriptors that may be open");
        meter.CreateObservableGauge("jvm.memory.bytes.used", Memory, description: "Memory by area, under the name that dashboards for Kafka ask for: the managed heap, and the rest of the process");
        meter.CreateObservableUpDownCounter(
            "jvm.gc.collection.seconds.sum", static () => new Measurement<double>(GC.GetTotalPauseDuration().TotalSeconds, new KeyValuePair<string, object?>("gc", "all")),
            description: "Time for which collections of garbage stopped the process, under the name that dashboards for Kafka ask for");
        meter.CreateObservableUpDownCounter(
            "jvm.gc.collection.seconds.count", static () => new Measurement<long>(GC.CollectionCount(0), new KeyValuePair<string, object?>("gc", "all")), description: "Collections of garbage");
        var idle = new IdleShare();
        meter.CreateObservableGauge(
            "kafka.server.kafkarequesthandlerpool.requesthandleravgidlepercent", idle.Read, description: "The part of the processors that the node does not use, from 0 to 1: it has no threads for requests alone");
        meter.CreateObservableGauge("kafka.network.socketserver.networkprocessoravgidlepercent", idle.Read, description: "The same: it has no threads for connections alone");
        meter.CreateObservableGauge("kafka.network.requestchannel.requestqueuesize", static () => ThreadPool.PendingWorkItemCount, description: "Pieces of work that wait for a thread: there is no queue of requests");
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
