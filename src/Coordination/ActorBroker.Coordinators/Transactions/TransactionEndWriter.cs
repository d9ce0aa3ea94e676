using ActorBroker.Coordination;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>Writes the ends of transactions into the partitions that this node leads, for whichever coordinator decided. Safe for any thread.</summary>
public sealed class TransactionEndWriter(LocalPartitions partitions, GroupCoordinators groups, TimeProvider time)
{
    /// <summary>Writes one marker. Done when it is committed, and the groups whose offsets it decides have been told.</summary>
    public Task<ReplicaError> WriteAsync(TransactionEnd end, TopicPartition partition)
    {
        if (partitions.Find(partition.Topic, partition.Partition) is not { } found)
        {
            return Task.FromResult(ReplicaError.NoReplica);
        }

        var append = new MarkerAppend(end, time.GetUtcNow().ToUnixTimeMilliseconds(), () => OnWritten(end, partition));
        found.Append(append);
        return append.Done;
    }

    private void OnWritten(TransactionEnd end, TopicPartition partition)
    {
        if (partition.Topic == TopicName.ConsumerOffsets)
        {
            groups.Tell(partition.Partition, new CoordinatorEvent.TransactionEnded(end.Producer.Id, end.IsCommit));
        }
    }

    private sealed class MarkerAppend : Append
    {
        private readonly TaskCompletionSource<ReplicaError> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Action onWritten;

        public MarkerAppend(TransactionEnd end, long nowMs, Action onWritten)
        {
            this.onWritten = onWritten;
            Batches = new TransactionMarker(end.IsCommit, end.CoordinatorEpoch).ToBatch(end.Producer.Id.Value, end.Producer.Epoch.Value, nowMs);
            Acks = RequiredAcks.All;
            FromClient = false;
            TransactionVersion = end.Version.Level;
        }

        public Task<ReplicaError> Done => done.Task;

        public override void Complete(in AppendOutcome outcome)
        {
            if (outcome.Error == ReplicaError.None)
            {
                onWritten();
            }

            done.SetResult(outcome.Error);
        }
    }
}
