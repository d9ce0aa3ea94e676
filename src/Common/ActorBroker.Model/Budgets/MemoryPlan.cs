using ActorBroker.Model.Options;

namespace ActorBroker.Model.Budgets;

/// <summary>Divides a node's memory. What is neither reserved nor shared is left to the runtime and to garbage.</summary>
/// <param name="LimitBytes">The memory of the node and its child processes.</param>
internal readonly record struct MemoryPlan(long LimitBytes)
{
    public const string Setting = "limits.memory";

    /// <summary>A leased byte comes with another for its garbage. Native memory, or a limit that includes garbage, leases half.</summary>
    public const int BytesPerLeasedByte = 2;

    /// <summary>The runtime, compiled code and stacks of a node that uses every service.</summary>
    private const long ProcessBytes = 192 << 20;

    /// <summary>Gets the limit of the container or the machine, or less if the runtime's heap has a lower limit than usual.</summary>
    public static long DetectedBytes { get; } = Detect();

    /// <summary>Gets the memory for Kafka's requests, replication, compaction and metadata, which no service can take.</summary>
    public long ReservedBytes => UsableBytes / 4;

    /// <summary>Gets the memory that <see cref="MemoryBudget"/> shares among the users.</summary>
    public long SharedBytes => Math.Max(UsableBytes * 2 / 5, (UsableBytes - ProcessBytes) / 2);

    private long UsableBytes => Math.Max(LimitBytes - ProcessBytes, LimitBytes / 2);

    public static MemoryPlan Of(BrokerOptions options) => new(options.Limits.MemoryBytes > 0 ? options.Limits.MemoryBytes : DetectedBytes);

    /// <remarks>In a container, the runtime limits its heap to 75 % of the memory. It regards a load of 90 % as high.</remarks>
    private static long Detect()
    {
        var info = GC.GetGCMemoryInfo();
        var (heap, highLoad) = (info.TotalAvailableMemoryBytes, info.HighMemoryLoadThresholdBytes);
        return Math.Max(heap, Math.Min(heap * 4 / 3, (highLoad + 1) * 10 / 9));
    }
}
