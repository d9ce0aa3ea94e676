using ActorBroker.Model.Configs;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Frees the space below a new log start offset immediately, in a log without retention limits, such as a queue's.</summary>
internal static class DeletedSegments
{
    /// <summary>The size from which an emptied log gets a new segment. A busy queue would otherwise get one every few seconds.</summary>
    private const long MinRolledBytes = 1 << 20;

    /// <exception cref="IOException">The directory has failed.</exception>
    public static void Free(ReplicaContext replica)
    {
        if (replica.Partition.Config
            is not { CleanupPolicy: CleanupPolicy.Delete, RetentionMs: < 0, RetentionBytes: < 0, RemoteStorageEnable: false })
        {
            return;
        }

        var (log, view) = (replica.Log, replica.Log.View);
        var isEmptied = view.LogStartOffset == view.LogEndOffset && view.SizeInBytes >= MinRolledBytes;
        if (isEmptied || view.SegmentBaseOffsets.Skip(1).Take(1).Any(second => second <= view.LogStartOffset))
        {
            var limits = log.Config with { RetentionMs = -1, RetentionBytes = isEmptied ? 0 : -1 };
            log.ApplyRetention(limits, replica.Settings.Clocks.ExpiryNowMs);
        }
    }
}
