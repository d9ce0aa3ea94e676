using ActorBroker.Coordination;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>A core's records on their way to the partition's leader. What came of them is told in the words of coordinators.</summary>
internal sealed class CoordinatorAppend : Append
{
    private readonly IActorRef owner;
    private readonly long writeId;
    private readonly Action<Offset>? written;

    /// <param name="written">Hears where the first record is; null when nobody needs to know.</param>
    public CoordinatorAppend(IActorRef owner, LeaderEpoch epoch, long writeId, byte[] batch, Action<Offset>? written)
    {
        this.written = written;
        this.owner = owner;
        this.writeId = writeId;
        Batches = batch;
        Acks = RequiredAcks.All;
        ExpectedEpoch = epoch;
        FromClient = false;
    }

    public override void Complete(in AppendOutcome outcome)
    {
        if (outcome.Error == ReplicaError.None)
        {
            written?.Invoke(outcome.BaseOffset);
        }

        owner.Tell(new CoordinatorEvent.WriteCompleted(writeId, OutcomeOf(outcome.Error)), ActorRefs.NoSender);
    }

    /// <summary>The answers that an append may get; any other is a mistake in the records.</summary>
    internal static WriteOutcome OutcomeOf(ReplicaError error) => error switch
    {
        ReplicaError.None => WriteOutcome.Written,
        ReplicaError.NotEnoughReplicas => WriteOutcome.Unavailable,
        ReplicaError.NotEnoughReplicasAfterAppend => WriteOutcome.Undecided,
        ReplicaError.NotLeader or ReplicaError.Offline or ReplicaError.DiskFull => WriteOutcome.NotLeader,
        ReplicaError.TooLargeForSegment => WriteOutcome.TooLarge,
        ReplicaError.InvalidProducerEpoch or ReplicaError.InvalidTransactionState => WriteOutcome.Fenced,
        _ => WriteOutcome.Failed,
    };
}
