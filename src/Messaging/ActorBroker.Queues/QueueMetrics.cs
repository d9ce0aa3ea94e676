using System.Diagnostics.Metrics;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Queues;

/// <summary>Reports the metrics and the health of the queues that this node leads. See docs/operations/queues.md.</summary>
internal sealed class QueueMetrics(QueueService service)
{
    /// <summary>The number of durable queues that have their own series. The totals cover all queues.</summary>
    public const int MaxLabeledQueues = 500;

    private const int MaxFindings = 20;
    private const int MaxLagFindings = 5;

    /// <summary>Gets the clients' queues. The messages that a stream retains are not a backlog.</summary>
    private IEnumerable<(QueueDefinition Queue, QueueStats Stats)> Queues => service.Hosts.Active
        .Where(static one => !one.Queue.Kind.IsInternal)
        .Select(static one => one.Queue.Kind.KeepsConsumedMessages ? (one.Queue, one.Stats with { Ready = 0 }) : one);

    /// <summary>Gets the durable queues that most need attention.</summary>
    private IEnumerable<(QueueDefinition Queue, QueueStats Stats)> Labeled => Queues.Where(static one => one.Queue.Topic is not null)
        .OrderByDescending(static one => (
            one.Stats.Counters.Dropped + (one.Stats.Bus?.DeadLetters ?? 0) + (one.Stats.Bus?.TransferDeadLetters ?? 0) > 0,
            one.Stats.Ready + one.Stats.Unacknowledged, one.Queue.Id))
        .Take(MaxLabeledQueues);

    public void Register()
    {
        var meter = service.Context.Meters.Create("ActorBroker.Queues");
        Total("published", static sum => sum.Published, "Messages added to queues");
        Total("delivered", static sum => sum.Delivered, "Deliveries, including redeliveries");
        Total("redelivered", static sum => sum.Redelivered, "Deliveries of messages that a consumer may have seen");
        Total("acknowledged", static sum => sum.Acknowledged, "Messages that consumers have acknowledged");
        Total("dead.lettered", static sum => sum.DeadLettered, "Messages sent to a dead-letter exchange");
        Total("dropped", static sum => sum.Dropped, "Messages that expired, overflowed or were rejected, and reached no dead-letter queue");
        Total("overflowed", static sum => sum.Overflowed, "Publishes that a full queue has rejected");
        meter.CreateObservableCounter("actorbroker.queues.unroutable", () => service.Unroutable,
            description: "Publishes that matched no binding");

        Gauge("active", () => Queues.Count(), "Queues that are loaded on this node");
        Gauge("blocked", () => service.Hosts.Active.Count(static one => one.Stats.IsBlocked), "Queues whose publishers must wait");
        Gauge("ready", () => Queues.Sum(static one => one.Stats.Ready), "Messages that wait for a consumer");
        Gauge("unacknowledged", () => Queues.Sum(static one => (long)one.Stats.Unacknowledged), "Messages that consumers hold");
        Gauge("consumers", () => Queues.Sum(static one => one.Stats.Consumers), "Consumers of this node's queues");
        Gauge("delayed", () => service.Hosts.Active.Where(static one => IsDelay(one.Queue))
            .Sum(static one => one.Stats.Ready + one.Stats.PendingDeadLetters),
            "Messages that wait for their delay to end");
        Gauge("held", () => service.Hosts.Active.Where(static one => one.Queue.Kind == QueueKind.Held)
            .Sum(static one => one.Stats.Ready + one.Stats.PendingDeadLetters),
            "Messages that wait for a stopped binding");
        Gauge("transient.bytes", () => service.Shared.Transients.MemoryBytes, "Memory used by the messages of transient queues");
        Gauge("transient.disk.bytes", () => service.Shared.Transients.DiskBytes, "Disk space used by the messages of transient queues");
        Gauge("index.bytes", () => service.Shared.Pages.TotalBytes, "Size of the indexes of Service Bus entities, in memory and on disk");
        Gauge("transient.disk.limit.bytes", () => service.Shared.Options.MaxTransientDiskBytes, "The value of queues.max-transient-disk");
        Gauge("transient.limit.bytes", () => service.Shared.Options.MaxTransientBytes, "The value of queues.max-transient-memory");

        QueueGauge("ready", static stats => stats.Ready, "Messages that wait for a consumer, by queue");
        QueueGauge("ready.bytes", static stats => stats.ReadyBytes, "Size of the ready messages' bodies, by queue");
        QueueGauge("unacknowledged", static stats => stats.Unacknowledged, "Messages that consumers hold, by queue");
        QueueGauge("consumers", static stats => stats.Consumers, "Consumers, by queue");
        QueueGauge("head.age.seconds", stats => Math.Max(0, service.Shared.NowMs - stats.HeadEnqueuedMs ?? 0) / 1000,
            "How long the next message has waited, by queue");
        QueueGauge("lag.seconds", stats => Math.Max(0, service.Shared.NowMs - stats.OldestEnqueuedMs ?? 0) / 1000,
            "Age of the oldest message that is ready or unacknowledged, by queue");
        EntityGauge("dead.letters", static counts => counts.DeadLetters + counts.TransferDeadLetters,
            "Dead letters, by Service Bus entity");
        EntityGauge("scheduled", static counts => counts.Scheduled, "Scheduled messages, by Service Bus entity");
        EntityGauge("deferred", static counts => counts.Deferred, "Deferred messages, by Service Bus entity");
        QueueCounter("published", static stats => stats.Counters.Published, "Messages added, by queue");
        QueueCounter("acknowledged", static stats => stats.Counters.Acknowledged, "Messages acknowledged, by queue");
        QueueCounter("dropped", static stats => stats.Counters.Dropped, "Messages dropped, by queue");
        service.Context.ReportProblems("queues", FindProblems);
        service.Context.ReportProblems(HealthBoard.AdviceCheck, () => Policies.FindUntyped(service.Topology.State));
        service.Context.ReportProblems(HealthBoard.AdviceCheck, () =>
        {
            var failures = service.Shared.DestinationProblems;
            var byPause = Queues.ToLookup(one => service.Shared.IsPaused(one.Queue));
            return byPause[true].Select(static one => QueueLagAdvice.OfPause(one.Queue, one.Stats)).Take(MaxLagFindings)
                .Concat(QueueLagAdvice.FindFailing(byPause[false], failures).Take(MaxLagFindings))
                .Concat(QueueLagAdvice.Find(byPause[false].Where(one => !failures.ContainsKey(one.Queue.Id)), service.Shared.NowMs)
                    .Take(MaxLagFindings))
                .Select(WithoutControls);
        });

        void Total(string name, Func<QueueCounters, long> read, string description) =>
            meter.CreateObservableCounter($"actorbroker.queues.{name}", () => read(service.Shared.Totals.Read()), description: description);

        void Gauge(string name, Func<long> read, string description) =>
            meter.CreateObservableGauge($"actorbroker.queues.{name}", read, description: description);

        void QueueGauge(string name, Func<QueueStats, long> read, string description) =>
            meter.CreateObservableGauge($"actorbroker.queue.{name}", () => Measure(read), description: description);

        void EntityGauge(string name, Func<BusCounts, long> read, string description) => meter.CreateObservableGauge(
            $"actorbroker.queue.{name}", () => Measure(stats => read(stats.Bus!), onlyEntities: true), description: description);

        void QueueCounter(string name, Func<QueueStats, long> read, string description) =>
            meter.CreateObservableCounter($"actorbroker.queue.{name}", () => Measure(read), description: description);
    }

    private static bool IsDelay(QueueDefinition queue) => queue.Kind == QueueKind.Delay;

    /// <summary>A client chooses the names of queues, which must not break a line or a terminal.</summary>
    private static string WithoutControls(string text) =>
        string.Concat(text.Select(static letter => char.IsControl(letter) ? ' ' : letter));

    private IEnumerable<Measurement<long>> Measure(Func<QueueStats, long> read, bool onlyEntities = false) =>
        Labeled.Where(one => !onlyEntities || one.Stats.Bus is not null).Select(
            one => new Measurement<long>(read(one.Stats), new("vhost", one.Queue.Name.VirtualHost), new("queue", one.Queue.Name.Name)));

    private IEnumerable<string> FindProblems()
    {
        // ServiceChecks recognizes the start of these texts.
        var nowMs = service.Shared.NowMs;
        var problems = (from one in service.Hosts.Active
                        let problem = one.Stats.FindProblem(nowMs)
                        where problem is not null && (one.Queue.Kind != QueueKind.Held || one.Stats.IsBlocked)
                        let name = IsDelay(one.Queue) ? $"the delay queue in topic {one.Queue.Topic}"
                            : StoppedRoute.Of(one.Queue)?.Description ?? one.Queue.Name.AsQueue
                        select $"{name}: {problem}")
            .Order(StringComparer.Ordinal).ToList();
        return problems.Take(MaxFindings).Select(WithoutControls)
            .Concat(problems.Count > MaxFindings ? [$"{problems.Count - MaxFindings} more queues have problems"] : []);
    }
}
