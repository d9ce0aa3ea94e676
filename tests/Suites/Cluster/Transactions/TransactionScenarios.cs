using ActorBroker.Faults.Brokers;

namespace ActorBroker.Faults.Transactions;

/// <summary>Transactions while faults happen: all that clients did and saw is noted, and checked when each load has ended.</summary>
internal static class TransactionScenarios
{
    /// <summary>Few partitions, so that each coordinator has some transactional ids and groups, and small segments that are compacted all the time; members wait for each other only shortly.</summary>
    private static readonly string[] Settings =
    [
        "offsets.topic.num.partitions=4", "offsets.topic.segment.bytes=50000", "transaction.state.log.num.partitions=4", "transaction.state.log.segment.bytes=50000",
        "log.cleaner.min.cleanable.ratio=0.1", "log.cleaner.backoff.ms=2000", "group.initial.rebalance.delay.ms=200",
    ];

    private static readonly TimeSpan ShortTime = TimeSpan.FromSeconds(45);
    private static readonly JudgedRounds Rounds = new(Settings, ["__transaction_state", "__consumer_offsets"], static (cluster, round, random) => new TransactionLoad(cluster, new LoadContext(new TransactionTopics(round), cluster.Bootstrap), random));

    public static IReadOnlyList<Scenario> All { get; } = [Random(ShortTime)];

    /// <summary>Random faults for a time.</summary>
    public static Scenario Random(TimeSpan time) => new("transactions", "all or nothing of each transaction counts, once, and readers see just that", true, stage => Rounds.Run(stage, time));
}
