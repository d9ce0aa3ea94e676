namespace ActorBroker.Model.Options;

internal static class NodeClock
{
    /// <summary>Returns the clock that a node uses. A standalone node and a dedicated controller trust the machine's.</summary>
    public static TimeProvider For(BrokerOptions options, TimeProvider machine) =>
        options.Cluster is { IsClustered: true, Health.MaxClockOffsetMs: > 0 and var maxOffsetMs }
        && (options.Node.Roles.HasFlag(NodeRoles.Broker) || options.Node.IsWorker)
            ? new ClusterClock(machine, maxOffsetMs)
            : machine;
}
