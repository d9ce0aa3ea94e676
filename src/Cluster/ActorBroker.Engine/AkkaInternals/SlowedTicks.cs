namespace ActorBroker.Engine.Remoting;

/// <summary>
/// The timer messages of Akka.NET that a quiet cluster slows down. Their types are internal. If an upgrade renames one, it keeps its normal
/// interval, and a test fails.
/// </summary>
internal static class SlowedTicks
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public static readonly HashSet<string> Names =
    [
        "Akka.Cluster.ClusterHeartbeatSender+HeartbeatTick",
        "Akka.Cluster.InternalClusterAction+GossipTick",
        "Akka.Cluster.InternalClusterAction+LeaderActionsTick",
        "Akka.Cluster.InternalClusterAction+ReapUnreachableTick",
        "Akka.DistributedData.Internal.ClockTick",
        "Akka.DistributedData.Internal.DeltaPropagationTick",
        "Akka.DistributedData.Internal.GossipTick",
    ];

    /// <summary>Returns the shortest interval of a periodic message in a quiet cluster; zero for any other message.</summary>
    public static TimeSpan IntervalOf(object tick) => Names.Contains(tick.GetType().FullName!) ? Interval : TimeSpan.Zero;
}
