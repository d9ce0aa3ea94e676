namespace ActorBroker.Migration;

/// <summary>Which directories go where.</summary>
/// <param name="From">All log directories of one stopped node.</param>
/// <param name="To">A new one for each of them, in the same order.</param>
public sealed record TransferRequest(IReadOnlyList<string> From, IReadOnlyList<string> To)
{
    /// <summary>Whether the new directories share no files with the old ones, where they could.</summary>
    public bool CopiesAll { get; init; }

    /// <summary>Whether a node that did not stop in order is taken all the same; the new one recovers its logs.</summary>
    public bool TakesUnclosed { get; init; }

    /// <summary>Whether everything is checked, and nothing made.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Gets the Kafka release that an export is for.</summary>
    internal ExportTarget Target { get; init; } = ExportTarget.Default;
}

/// <summary>What a node has in its new directories, or would have.</summary>
/// <param name="Partitions">Replicas of this node.</param>
/// <param name="Brokers">Registered in the cluster.</param>
/// <param name="LinkedBytes">Of files that the old and the new directory share.</param>
/// <param name="Notes">What does not move, or not as it was.</param>
public sealed record TransferReport(
    string ClusterId, int NodeId, int Brokers, int Topics, int Partitions, long LinkedBytes, long CopiedBytes, int Users, int Acls, int Quotas, int Tokens, IReadOnlyList<string> Notes);
