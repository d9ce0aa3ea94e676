namespace ActorBroker.Services.Runtime;

/// <summary>The brokers that store a partition.</summary>
/// <param name="MinInSync">The number of in-sync replicas below which the partition rejects confirmed writes.</param>
internal sealed record ReplicaStatus(IReadOnlyList<int> Replicas, IReadOnlyList<int> InSync, int MinInSync)
{
    /// <summary>Returns whether the partition needs a broker to accept writes. A single replica always would, and does not count.</summary>
    public bool DependsOn(int broker) => Replicas.Count > 1 && InSync.Contains(broker) && InSync.Count <= MinInSync;
}
