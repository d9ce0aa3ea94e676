using System.Collections.Immutable;
using System.Globalization;

namespace ActorBroker.Model;

/// <summary>How far an operator has taken a broker out of service.</summary>
internal enum BrokerMode
{
    Normal,

    /// <summary>Keeps its replicas, but leads only partitions that no other broker can lead.</summary>
    Maintenance,

    /// <summary>Is being decommissioned: accepts no replicas, and is elected only as a last resort.</summary>
    Draining,
}

/// <summary>The modes of all brokers. They are stored as cluster-wide settings, which earlier releases retain and ignore.</summary>
internal sealed record BrokerModes(ImmutableSortedSet<NodeId> Draining, ImmutableSortedSet<NodeId> Maintenance)
{
    public const string DrainingConfig = "balancing.draining.brokers";
    public const string MaintenanceConfig = "balancing.maintenance.brokers";

    public static BrokerModes From(IReadOnlyDictionary<string, string> clusterDefaults) =>
        new(Parse(clusterDefaults.GetValueOrDefault(DrainingConfig)), Parse(clusterDefaults.GetValueOrDefault(MaintenanceConfig)));

    public static bool IsConfig(string name) => name is DrainingConfig or MaintenanceConfig;

    /// <summary>Returns the ids in a list, skipping anything else.</summary>
    public static ImmutableSortedSet<NodeId> Parse(string? list) => list is null ? [] : [.. Elements(list).OfType<NodeId>()];

    /// <summary>Returns the value of a setting, which is null for no brokers.</summary>
    public static string? Format(ImmutableSortedSet<NodeId> brokers) => brokers.IsEmpty ? null : string.Join(',', brokers);

    public static string? ProblemOf(string list) => Elements(list).Contains(null) ? "expected broker ids, separated by commas" : null;

    public BrokerMode Of(NodeId broker) =>
        Draining.Contains(broker) ? BrokerMode.Draining : Maintenance.Contains(broker) ? BrokerMode.Maintenance : BrokerMode.Normal;

    private static IEnumerable<NodeId?> Elements(string list) => list
        .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .Select(static text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? new(id) : (NodeId?)null);
}
