using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Storage.Epochs;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Aligns a replica's log with the catalog of remote segments. It never accesses the store.</summary>
internal sealed class ReplicaTiering(ReplicaContext replica)
{
    /// <summary>Gets whether the partition has finished copies. The leader's copier then applies retention to both tiers.</summary>
    /// <remarks>A follower can learn of them from its leader before its image lists them.</remarks>
    public bool HasCopies => Catalog is not null || replica.Log.View.LogStartOffset < replica.Log.View.LocalStartOffset;

    /// <summary>Gets the lowest offset that either tier still has. Only the leader's catalog is known to be complete.</summary>
    public Offset FirstAvailableOffset => Offset.Min(replica.Log.View.LocalStartOffset, Catalog?.StartOffset ?? new Offset(long.MaxValue));

    private ClusterImage Image => replica.Partition.Cluster?.Image ?? ClusterImage.Empty;

    private RemoteLog? Catalog =>
        Image is { RemoteTopics.IsEmpty: false } image && image.RemoteLogOf(replica.WirePartition) is { Finished.IsEmpty: false } log
            ? log
            : null;

    private bool ExpectsCopies => replica.Settings.HasRemoteStore
        && replica.Partition.Config is { RemoteStorageEnable: true, IsCompacted: false }
        && !TopicName.IsInternal(replica.Partition.Id.Topic)
        && Image.TieringProblem is null;

    /// <summary>Deletes the copied segments that exceed <c>local.retention.*</c>.</summary>
    /// <param name="mayRoll">Whether to close an active segment that exceeds the limits.</param>
    /// <exception cref="IOException">The directory has failed or is full.</exception>
    public void ApplyLocalRetention(bool mayRoll)
    {
        if (HasCopies || ExpectsCopies)
        {
            var config = replica.Partition.Config;
            replica.Log.Tiers.ApplyLocalRetention(
                new(config.LocalRetentionMs, config.LocalRetentionBytes, FindCopiedEnd(), mayRoll), replica.Settings.Clocks.ExpiryNowMs);
        }
    }

    /// <summary>
    /// Returns the remote log if a new leader's own log ends below it: after a restore, a lost disk or an unclean election.
    /// The prefix has no producers, because their latest sequence numbers and transaction markers are lost.
    /// </summary>
    public RemotePrefix? FindLongerHistory()
    {
        if (Catalog is not { } catalog)
        {
            return FindExpiredHistory();
        }

        var view = replica.Log.View;
        var end = catalog.EndOffset;
        if (end <= view.LogEndOffset)
        {
            return null;
        }

        var start = Offset.Max(Offset.Max(view.LogStartOffset, catalog.StartOffset), catalog.Finished.Min(static copy => copy.BaseOffset));
        var epochs = EpochsOf(catalog).TruncateFromEnd(end).TruncateFromStart(start);
        // Records of a later epoch have superseded the copies, and copies of a later epoch have superseded this leader.
        var isCurrent = view.LeaderEpochs.EpochOf(view.LogEndOffset - 1) <= epochs.LatestEpoch && epochs.LatestEpoch <= replica.LeaderEpoch;
        return isCurrent && start < end ? new RemotePrefix(start, end, epochs, []) : null;
    }

    /// <exception cref="IOException">The directory has failed or is full.</exception>
    public void ContinueAfter(RemotePrefix prefix)
    {
        var before = replica.Log.View.LogEndOffset;
        replica.Log.Tiers.RestartAfter(prefix);
        ReplicaTrace.ContinuesAfterRemoteLog(replica.Logger, replica.Partition.Id, before, prefix.LocalStart);
    }

    private static LeaderEpochCache EpochsOf(RemoteLog catalog) => LeaderEpochCache.From(catalog.Finished
        .SelectMany(static copy => copy.Epochs.Where(entry => entry.StartOffset < copy.EndOffset))
        .Select(static entry => new EpochStart(entry.Epoch, entry.StartOffset)));

    /// <summary>Returns where a new log starts if all copies have expired. A mirror's offsets follow its source instead.</summary>
    private RemotePrefix? FindExpiredHistory() =>
        Image is { RemoteTopics.IsEmpty: false } image && replica.Log.View.LogEndOffset == Offset.Zero && replica.Known.Mirror is null
        && image.RemoteLogOf(replica.WirePartition).StartOffset is var start && start > Offset.Zero
            ? new RemotePrefix(start, start, LeaderEpochCache.Empty, [])
            : null;

    /// <summary>Returns the last segment boundary up to which the store has this replica's records.</summary>
    private Offset FindCopiedEnd()
    {
        if (Catalog is not { } catalog)
        {
            return Offset.Zero;
        }

        // A mirror compares its last batch with the source after every reconnection.
        var view = replica.Log.View;
        var limit = replica.Partition.MirrorLink is null ? view.LogEndOffset : view.LogEndOffset - 1;
        return view.SegmentBaseOffsets.Append(view.LogEndOffset)
            .LastOrDefault(end => end <= limit && catalog.Covers(end, view.LeaderEpochs.EpochOf(end - 1)));
    }
}
