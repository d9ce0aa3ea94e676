using ActorBroker.Model.Services;

namespace ActorBroker.Replicas.Partitions;

/// <summary>The replica's part of its creator's max_stored_bytes.</summary>
public sealed partial class Partition
{
    /// <summary>Gets or sets the creator's account; null if no limit applies.</summary>
    internal StorageAccount? Account { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Returns the size of the local records, without the deleted ones that the first segment still has.</summary>
    internal long MeasureStoredBytes()
    {
        if (Log?.View is not { } view)
        {
            return 0;
        }

        try
        {
            return view.LogStartOffset > view.FirstSegmentBaseOffset
                ? view.BytesBetween(view.LogStartOffset, view.LogEndOffset)
                : view.SizeInBytes;
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException or UnauthorizedAccessException)
        {
            return view.SizeInBytes;
        }
    }

    /// <summary>
    /// Counts an append, or completes it with an error. Markers, deletions and the notes of entities always pass, because they free space.
    /// Queues check the account before they accept a message.
    /// </summary>
    private bool TryCharge(StorageAccount account, Append append)
    {
        if (append.FromClient && account.Rejection is { } rejection && Log?.AdmitsAsDeletion(append.Batches.Span) != true)
        {
            append.Complete(AppendOutcome.Failed(ReplicaError.StorageLimit, $"The topic's {rejection}."));
            return false;
        }

        account.Add(append.Batches.Length);
        return true;
    }
}
