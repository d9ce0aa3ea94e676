namespace ActorBroker.Metadata.Balancing;

/// <summary>A broker's mutable state during planning.</summary>
internal sealed class WorkingBroker(BrokerLoad load, int index, int rack, double maxDiskUse)
{
    public BrokerLoad Load { get; } = load;

    /// <summary>Gets the broker's position in arrays that have an element for each broker.</summary>
    public int Index { get; } = index;

    public int Rack { get; } = rack;

    public bool IsActive { get; } = load.Availability == BrokerAvailability.Active;

    public bool IsOpen => IsActive && !Load.IsCordoned;

    public bool IsLeaving => Load.Availability is BrokerAvailability.Draining or BrokerAvailability.Lost;

    /// <summary>Gets or sets the bytes that still fit. Negative on a full broker.</summary>
    public long FreeBytes { get; set; } =
        load.CapacityBytes is { } capacity ? (long)(capacity * maxDiskUse) - load.OtherBytes : long.MaxValue;

    public int Replicas { get; set; }

    /// <summary>Gets or sets the sum of its replicas' <see cref="WorkingPartition.Weight"/>.</summary>
    public long Weight { get; set; }

    public FairShare Share { get; set; }

    public double Fullness => Share.Deviation(Weight);
}
