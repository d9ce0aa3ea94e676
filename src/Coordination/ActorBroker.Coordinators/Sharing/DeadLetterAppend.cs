using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>A batch of dead letters on its way into a partition that this node leads.</summary>
internal sealed class DeadLetterAppend : Append
{
    private readonly TaskCompletionSource<ReplicaError> done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private DeadLetterAppend(byte[] batch)
    {
        Batches = batch;
        Acks = RequiredAcks.All;
        FromClient = false;
    }

    /// <summary>Done when every in-sync replica has the batch.</summary>
    public static Task<ReplicaError> RunAsync(LocalPartitions partitions, TopicIdPartition partition, byte[] batch)
    {
        if (!RecordBatchView.TryRead(batch, out var read, out _) || read.SizeInBytes != batch.Length || read.IsControl || !read.IsCrcValid)
        {
            return Task.FromResult(ReplicaError.InvalidBatches); // another node may have sent it
        }

        if (partitions.Find(partition) is not { } found)
        {
            return Task.FromResult(ReplicaError.NoReplica);
        }

        var append = new DeadLetterAppend(batch);
        found.Append(append);
        return append.done.Task;
    }

    public override void Complete(in AppendOutcome outcome) => done.SetResult(outcome.Error);
}
