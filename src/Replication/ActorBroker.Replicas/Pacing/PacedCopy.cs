using ActorBroker.Model;

namespace ActorBroker.Replicas.Pacing;

/// <summary>The pacing state of one follower of one partition. Guarded by the pacer's lock.</summary>
/// <param name="wake">Makes the leader retry its read. Must not block or call the pacer.</param>
internal sealed class PacedCopy(NodeId follower, Action wake)
{
    public NodeId Follower => follower;

    public bool IsQueued { get; set; }

    /// <summary>Gets or sets the bytes that are reserved for the next read.</summary>
    public int Granted { get; set; }

    public void Wake() => wake();
}
