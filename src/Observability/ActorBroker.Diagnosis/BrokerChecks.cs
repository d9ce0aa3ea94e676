using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using NodeHealthEntry = ActorBroker.Model.Configs.NodeHealthEntry;

namespace ActorBroker.Diagnosis;

/// <summary>Reports brokers with a slow or hung disk, a stalled link or a wrong clock. Kafka's brokers report nothing.</summary>
internal static class BrokerChecks
{
    /// <summary>A clock is unconfirmed during a broker's first heartbeats, which is not worth a finding.</summary>
    public static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ConfirmationBackoff = TimeSpan.FromMilliseconds(250);

    /// <summary>Queries any broker, because the controller sends the health of all unhealthy brokers to each of them.</summary>
    public static async Task<IReadOnlyList<BrokerCondition>> ReadAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        var described = await admin.DescribeConfigsAsync(
            [new(ConfigResourceType.Broker, "")], [NodeHealthEntry.Name], cancellation: cancellation).ConfigureAwait(false);
        return [.. described.SelectMany(static broker => broker.Entries).Where(static entry => entry.Name == NodeHealthEntry.Name)
            .SelectMany(static entry => NodeHealthEntry.Parse(entry.Value))];
    }

    /// <summary>Reads the health, and waits up to <see cref="ConfirmationTimeout"/> for unconfirmed clocks.</summary>
    public static async Task<IReadOnlyList<BrokerCondition>> ReadSettledAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        var started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var brokers = await ReadAsync(admin, cancellation).ConfigureAwait(false);
            if (TimeProvider.System.GetElapsedTime(started) >= ConfirmationTimeout
                || brokers.All(static broker => broker.Clock != ClockCondition.Unconfirmed))
            {
                return brokers;
            }

            await Task.Delay(ConfirmationBackoff, cancellation).ConfigureAwait(false);
        }
    }

    /// <param name="absent">The nodes that do not respond, and so cannot confirm a clock.</param>
    public static IEnumerable<Finding> Judge(
        IReadOnlyList<BrokerCondition> brokers, IReadOnlyList<TopicDescription> topics, IReadOnlyList<int>? absent = null) =>
        from broker in brokers
        let node = broker.Node.Value
        from finding in new[]
        {
            AsOutage(OfLink(broker), new(OutageKind.Link, node)),
            AsOutage(OfDisk(broker, brokers, topics), new(OutageKind.Disk, node)),
            OfClock(broker) is { } clock ? clock with { Because = broker.Clock == ClockCondition.Unconfirmed ? absent ?? [] : [] } : null,
        }
        where finding is not null
        select finding with { Broker = node };

    private static Finding? AsOutage(Finding? finding, Outage outage) => finding is null ? null : finding with { Outage = outage };

    private static Finding? OfLink(BrokerCondition broker) => broker.StalledWith is not { } peer ? null : Finding.Problem(
        $"the link between broker {broker.Node} and broker {peer} keeps failing, so broker {broker.Node} is demoted",
        "Check that each reaches the other's link port (cluster.links.listener), and that the network passes packets of the full MTU. "
        + "The broker returns automatically");

    private static Finding? OfDisk(BrokerCondition broker, IReadOnlyList<BrokerCondition> brokers, IReadOnlyList<TopicDescription> topics)
    {
        const string Returns = "The broker returns automatically once its disk has been healthy for a while";
        if (broker.Disk == DiskCondition.Healthy)
        {
            return broker is { IsDemoted: true, StalledWith: null }
                ? Finding.Warning(
                    $"broker {broker.Node} is demoted because its disk was slow or hung, and is recovering",
                    $"{Returns} (cluster.health.recovery-time). Check its disk if this repeats")
                : null;
        }

        var (level, state) = broker.Disk == DiskCondition.Hung ? (FindingLevel.Problem, "hung") : (FindingLevel.Warning, "slow");
        var what = $"broker {broker.Node} has a {state} disk, with a sync latency of {Duration(broker.SyncLatencyMs)}";
        const string Check = "Check the device, the kernel log and other users of the disk";
        if (!broker.IsDemoted)
        {
            return brokers.Any(other => other.Node != broker.Node && other.Disk != DiskCondition.Healthy)
                ? new Finding(
                    level, $"{what}. It is not demoted, because other brokers are slow too",
                    "Check the storage that the brokers share, or reduce the load")
                : new Finding(level, $"{what}. It is not demoted, so writes to its partitions wait for it", Check);
        }

        var waiting = topics.SelectMany(static topic => topic.Partitions.Select(partition => (topic.Name, State: partition)))
            .Where(one => one.State.Isr.Contains(broker.Node.Value)).ToList();
        return waiting is [var (topic, first), ..]
            ? new Finding(
                level,
                $"{what}. It is demoted, but writes to {waiting.Count} partition(s) still wait for it, including "
                + new TopicPartition(topic, first.Partition),
                $"{Check}. The broker stays in the ISR of partitions that have too few other in-sync replicas for min.insync.replicas")
            : new Finding(level, $"{what}. It is demoted, and the other brokers serve its partitions", $"{Check}. {Returns}");
    }

    private static Finding? OfClock(BrokerCondition broker) => broker.Clock switch
    {
        ClockCondition.Wrong => Finding.Problem(
            $"the clock of broker {broker.Node} is {Duration(Math.Abs((double)broker.ClockOffsetMs))} "
            + $"{(broker.ClockOffsetMs > 0 ? "ahead of" : "behind")} the majority's, so the broker has suspended retention and compaction",
            "Synchronise its clock with NTP. Retention resumes automatically"),
        ClockCondition.Unconfirmed => Finding.Warning(
            $"the clock of broker {broker.Node} is not confirmed by a majority, so the broker has suspended retention and compaction",
            "Start the missing brokers, and synchronise all clocks with NTP. They must agree within cluster.health.max-clock-offset"),
        _ => null,
    };

    internal static string Duration(double milliseconds)
    {
        var (value, unit) = milliseconds switch
        {
            < 2_000 => (milliseconds, "ms"),
            < 120_000 => (milliseconds / 1_000, "s"),
            < 7_200_000 => (milliseconds / 60_000, "minutes"),
            < 172_800_000 => (milliseconds / 3_600_000, "hours"),
            _ => (milliseconds / 86_400_000, "days"),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{value:0.#} {unit}");
    }
}
