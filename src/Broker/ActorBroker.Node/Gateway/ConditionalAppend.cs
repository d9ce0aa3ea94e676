using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Node.Gateway;

/// <summary>An append that the replica accepts only in one leader epoch and at one offset.</summary>
internal sealed class ConditionalAppend : Append
{
    private readonly TaskCompletionSource<(ConditionalAppendStatus, string?)> done =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool isWritten;

    public ConditionalAppend(byte[] batch, LeaderEpoch epoch, Offset offset) =>
        (Batches, ExpectedEpoch, ExpectedOffset, Acks, FromClient) = (batch, epoch, offset, RequiredAcks.All, false);

    public Task<(ConditionalAppendStatus Status, string? Reason)> Completion => done.Task;

    public override void Written() => isWritten = true;

    public override void Complete(in AppendOutcome outcome)
    {
        var status = outcome.Error switch
        {
            ReplicaError.None => ConditionalAppendStatus.Committed,
            _ when isWritten => ConditionalAppendStatus.Unknown,
            ReplicaError.OffsetOutOfRange or ReplicaError.NotEnoughReplicas or ReplicaError.NoReplica => ConditionalAppendStatus.Rejected,
            ReplicaError.DiskFull or ReplicaError.TooLargeForSegment or ReplicaError.InvalidBatches or ReplicaError.ReadOnlyMirror =>
                ConditionalAppendStatus.Failed,
            _ => ConditionalAppendStatus.Unknown,
        };
        done.TrySetResult((status, outcome.Message ?? $"the replica reported {outcome.Error}"));
    }
}
