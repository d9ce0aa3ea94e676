using ActorBroker.Coordination.Sharing;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>What this node asks of a share partition that it leads. Each one is answered exactly once.</summary>
internal interface ISharePartitionRequest
{
    void Refuse(ShareError error);
}

/// <inheritdoc cref="ISharePartitionRequest"/>
internal abstract class SharePartitionRequest<TAnswer> : ISharePartitionRequest
{
    private readonly TaskCompletionSource<TAnswer> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<TAnswer> Answer => answer.Task;

    public void Reply(TAnswer value) => answer.TrySetResult(value);

    public abstract void Refuse(ShareError error);
}

/// <summary>What a member has from now on.</summary>
/// <param name="Records">The batches that hold them, and perhaps others. Whoever gets them must release them, or hand them to a response that does.</param>
public sealed record SharedRecords(ShareError Error, FetchedBatches Records, IReadOnlyList<AcquiredRecords> Acquired)
{
    public static SharedRecords Nothing(ShareError error = ShareError.None) => new(error, default, []);
}

/// <summary>Gives records to a member.</summary>
/// <param name="signal">Is set when there may be something, after there was nothing.</param>
internal sealed class AcquireShare(AcquireRequest wanted, int maxBytes, ShareSignal signal) : SharePartitionRequest<SharedRecords>
{
    public AcquireRequest Wanted => wanted;

    public int MaxBytes => maxBytes;

    public ShareSignal Signal => signal;

    public override void Refuse(ShareError error) => Reply(SharedRecords.Nothing(error));
}

/// <summary>Tells how many bytes there are for a member.</summary>
internal sealed class MeasureShare(int maxBytes, ShareSignal signal) : SharePartitionRequest<int>
{
    public int MaxBytes => maxBytes;

    public ShareSignal Signal => signal;

    /// <summary>Whoever asks for records hears of the error.</summary>
    public override void Refuse(ShareError error) => Reply(int.MaxValue);
}

/// <summary>Tells how many records members have. It starts nothing: where nobody reads, nobody has any.</summary>
internal sealed class CountAcquired : SharePartitionRequest<long>
{
    public override void Refuse(ShareError error) => Reply(0);
}

/// <summary>Takes what a member says of its records; answered when that is stored.</summary>
internal sealed class AcknowledgeShare(string memberId, IReadOnlyList<Acknowledgement> acknowledgements) : SharePartitionRequest<ShareError>
{
    public string MemberId => memberId;

    public IReadOnlyList<Acknowledgement> Acknowledgements => acknowledgements;

    public override void Refuse(ShareError error) => Reply(error);
}

/// <summary>A member is gone: others may have its records.</summary>
internal sealed record ReleaseShare(string MemberId);

/// <summary>Nobody of the group reads from this node any more: forget the partition when all is stored.</summary>
internal sealed record LeaveShare
{
    public static LeaveShare Instance { get; } = new();
}
