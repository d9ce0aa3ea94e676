using ActorBroker.Faults.Brokers;

namespace ActorBroker.Faults.Shares;

/// <summary>Share groups while faults happen: all that members were handed and said is noted, and checked when each load has ended.</summary>
internal static class ShareScenarios
{
    /// <summary>How often a record may be delivered: so often that none is given up because answers were lost.</summary>
    public const int DeliveryLimit = 10;

    private const int Partitions = 3;

    /// <summary>Locks and sessions are short, so that many end; snapshots of states are frequent, and what lies before them is deleted soon.</summary>
    private static readonly string[] Settings =
    [
        "offsets.topic.num.partitions=4", "share.coordinator.state.topic.num.partitions=4", "share.coordinator.state.topic.segment.bytes=50000",
        "share.coordinator.snapshot.update.records.per.snapshot=50", "share.coordinator.cold.partition.snapshot.interval.ms=10000", "share.coordinator.state.topic.prune.interval.ms=5000",
        "group.share.min.session.timeout.ms=6000", "group.share.session.timeout.ms=6000", "group.share.min.heartbeat.interval.ms=500", "group.share.heartbeat.interval.ms=500",
        "group.share.min.record.lock.duration.ms=3000", "group.share.record.lock.duration.ms=3000", $"group.share.delivery.count.limit={DeliveryLimit}", "group.share.initialize.retry.interval.ms=5000",
    ];

    private static readonly TimeSpan ShortTime = TimeSpan.FromSeconds(60);
    private static readonly JudgedRounds Rounds = new(Settings, ["__share_group_state", "__consumer_offsets"], static (cluster, round, random) => new ShareLoad(cluster, new ShareContext(new LoadTopics([$"one-{round}", $"two-{round}"], Partitions), cluster.Bootstrap), random));

    public static IReadOnlyList<Scenario> All { get; } = [Random(ShortTime)];

    /// <summary>Random faults for a time.</summary>
    public static Scenario Random(TimeSpan time) => new("shares", "each record of a share group is one member's at a time, and done once", false, stage => Rounds.Run(stage, time));
}
