namespace ActorBroker.Model.Configs;

/// <summary>
/// The entry of DescribeConfigs that is true if a broker does not sync, because its cluster predates the built-in defaults and no
/// setting chooses a flush mode. It is returned only on request.
/// </summary>
internal static class UnsyncedEntry
{
    public const string Name = "actorbroker.unsynced.by.default";

    public const string Cause = "this cluster does not sync records before it acknowledges them, so a power failure can lose some. "
        + "It keeps flush.mode = os, because its data began on an earlier release, on Kafka or on a standalone node";

    public const string Advice = "Add the line include \"cluster.conf\" to each node's --config file for a new cluster's defaults, or set "
        + "actorbroker.topics.defaults.flush.mode to group-commit. Set it to os to keep the risk without this warning";
}
