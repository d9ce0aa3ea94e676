using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>
/// What a replica keeps of its leadership while it starts again. A leader that starts again in the same epoch must not forget what it has proposed, or what the controller has already accepted: its
/// high watermark could pass a replica that is in sync by then.
/// </summary>
public sealed class LeaderMemory(PartitionState state)
{
    /// <summary>The partition and the brokers that hold it. A leader that started again may be ahead of the image.</summary>
    public PartitionState State { get; private set; } = state;

    /// <summary>The last stream session: those of the next start are above.</summary>
    public long LastSession { get; private set; }

    /// <summary>The proposal that was not decided.</summary>
    public IsrProposal? Undecided { get; private set; }

    /// <summary>
    /// Gets or sets whether other replicas have shown that the log has every committed record. A log that was opened from disk
    /// is unconfirmed, because a node cannot tell a crash from a restored snapshot.
    /// </summary>
    internal bool IsLogConfirmed { get; set; }

    /// <summary>Gets or sets the replica's latest decision to give up a leader epoch.</summary>
    internal Withdrawal? Withdrawal { get; set; }

    /// <summary>Returns a session number above all that this replica has used.</summary>
    internal long NextSession() => ++LastSession;

    /// <summary>Takes what an image says, unless more is known.</summary>
    public void Take(PartitionState state) => State = state.Epoch.Value >= State.Epoch.Value ? state : State;

    /// <summary>Keeps what the next start must know of this leadership.</summary>
    public void Remember(LeaderCore leader)
    {
        LastSession = Math.Max(LastSession, leader.LastSession);
        if (leader.IsLeading)
        {
            State = leader.State;
            Undecided = leader.Proposal;
        }
    }
}
