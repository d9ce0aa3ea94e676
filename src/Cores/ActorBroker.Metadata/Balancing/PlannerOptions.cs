namespace ActorBroker.Metadata.Balancing;

/// <summary>The planner's limits, and the imbalance that it tolerates.</summary>
internal sealed record PlannerOptions
{
    public static PlannerOptions Default { get; } = new();

    /// <summary>Gets the fraction by which a broker's bytes and replica count may differ from its share. Traffic gets twice that.</summary>
    public double Tolerance { get; init; } = 0.05;

    /// <summary>Gets the difference from a broker's share that is always tolerated, however small the cluster's data is.</summary>
    public long ToleratedBytes { get; init; } = 1 << 20;

    /// <summary>Gets the fraction of its capacity above which a broker is full.</summary>
    public double MaxDiskUse { get; init; } = 0.9;

    /// <summary>Gets whether a replica that must be placed may share a rack when no other rack can accept it.</summary>
    public bool AllowFewerRacks { get; init; }
}
