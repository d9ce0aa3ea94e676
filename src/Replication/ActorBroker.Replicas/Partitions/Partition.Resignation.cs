using ActorBroker.Metadata;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Sends clients away from a former leader whose actor cannot resign, because it is blocked on its disk.</summary>
public sealed partial class Partition
{
    private static readonly TimeSpan ResignationTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>The assignment that ended the leadership, if the replica did not apply it in time.</summary>
    private volatile PartitionImage? overdue;

    /// <summary>Gets or sets the appends that the open replica has written and not yet completed.</summary>
    internal AppendQueue? Appends { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Gets the assignment that clients see.</summary>
    private PartitionImage Image => OverdueFor(standing) ?? standing.Image;

    /// <summary>Fails the waiting appends if this node loses the leadership and the replica does not resign in time.</summary>
    /// <param name="assigned">The partition's new assignment; null if the replica is being deleted.</param>
    internal void ExpectResignation(PartitionImage? assigned)
    {
        if (standing.Image.Leader == Self && assigned?.Leader != Self)
        {
            _ = EnforceResignationAsync(assigned);
        }
    }

    private PartitionImage? OverdueFor(PartitionStanding current) =>
        overdue is { } image && image.LeaderEpoch > current.Image.LeaderEpoch ? image : null;

    private async Task EnforceResignationAsync(PartitionImage? assigned)
    {
        var outcome = AppendOutcome.Failed(ReplicaError.NotLeader);
        while (true)
        {
            await Task.Delay(ResignationTimeout).ConfigureAwait(false);
            if (standing is not { Phase: ReplicaPhase.Open } current || current.Image.LeaderEpoch >= assigned?.LeaderEpoch)
            {
                return;
            }

            if (assigned is not null && OverdueFor(current) is null)
            {
                overdue = assigned;
                Readable.WakeAll();
            }

            Appends?.TryFailWritten(outcome);
            foreach (var message in Inbox.TakeProduces())
            {
                (message as Append)?.Complete(outcome);
                (message as IReplicaQuestion)?.Refuse(outcome.Error, null);
            }
        }
    }
}
