using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replication;
using ActorBroker.Storage.Compaction;
using ActorBroker.Storage.Files;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Takes from a replica's log what is no longer wanted: by retention, by request, by compaction.</summary>
internal sealed class LogUpkeep(ReplicaContext replica, ReplicaTiering tiering)
{
    public bool IsCompacting { get; private set; }

    /// <param name="before">Unknown for the high watermark.</param>
    public DeletedRecords DeleteRecords(Offset before)
    {
        var log = replica.Log;
        if (replica.Partition.MirrorRejection is { } rejection)
        {
            return new DeletedRecords(rejection.Error, Offset.Unknown);
        }

        if (!log.Config.CleanupPolicy.HasFlag(CleanupPolicy.Delete))
        {
            return new DeletedRecords(ReplicaError.NotDeletable, Offset.Unknown);
        }

        return RaiseLogStart(before == Offset.Unknown ? log.View.HighWatermark : before);
    }

    /// <summary>Raises the log start offset durably, whatever the cleanup policy is.</summary>
    public DeletedRecords RaiseLogStart(Offset target)
    {
        var log = replica.Log;
        try
        {
            if (target < Offset.Zero || !log.SetLogStartOffset(target))
            {
                return new DeletedRecords(ReplicaError.OffsetOutOfRange, Offset.Unknown);
            }

            replica.Partition.Readable.WakeAll();
            if (!LogStartCheckpoint.TryWrite(replica))
            {
                return new DeletedRecords(ReplicaError.DiskFull, Offset.Unknown);
            }

            DeletedSegments.Free(replica);
        }
        catch (IOException e)
        {
            replica.Fail(e);
            return new DeletedRecords(e is DiskFullException ? ReplicaError.DiskFull : ReplicaError.Offline, Offset.Unknown);
        }

        return new DeletedRecords(ReplicaError.None, log.View.LogStartOffset);
    }

    public void ApplyRetention()
    {
        if (replica.Log.Directory.IsOffline)
        {
            return;
        }

        try
        {
            // A mirror deletes only what is below the log start offset, which follows the source.
            // In a tiered log, the copier moves it.
            var config = replica.Log.Config with
            {
                HeldFrom = replica.Partition.FindHeldOffset(),
                RequiredFrom = replica.Partition.RequiredFrom,
            };
            replica.Log.ApplyRetention(
                replica.Partition.MirrorLink is null && !tiering.HasCopies ? config : config with { RetentionMs = -1, RetentionBytes = -1 },
                replica.Settings.Clocks.ExpiryNowMs);
            tiering.ApplyLocalRetention(mayRoll: true);
        }
        catch (IOException e)
        {
            replica.Fail(e);
        }
    }

    /// <summary>Frees the space of a finished copy. It never rolls, or each copy of old records would cause the next one.</summary>
    public void DeleteCopiedSegments()
    {
        try
        {
            tiering.ApplyLocalRetention(mayRoll: false);
        }
        catch (IOException e)
        {
            replica.Fail(e);
        }
    }

    /// <returns>Null when there is nothing to compact.</returns>
    public CompactionJob? BeginCompaction(CompactionLimits limits, LeaderCore? leader)
    {
        limits = limits with { KeepTombstonesFrom = KeepTombstonesFrom(leader), Below = replica.Partition.CleanableEnd };
        var job = replica.Settings.Clocks.MayExpire ? replica.Log.TryBeginCompaction(limits, replica.Settings.WallClockMs()) : null;
        IsCompacting |= job is not null;
        return job;
    }

    /// <param name="error">Why the job could not be done; null when it is.</param>
    /// <returns>Null when nothing was put in place.</returns>
    public CompactionResult? EndCompaction(CompactionJob job, Exception? error, LeaderCore? leader)
    {
        IsCompacting = false;
        try
        {
            // A copy that started while the job was running may need what the job removed.
            if (error is not null || job.TombstonesRemovedBelow > KeepTombstonesFrom(leader))
            {
                replica.Log.AbandonCompaction(job, error is UncleanableLogException ? error.Message : null);
                return null;
            }

            leader?.OnTombstonesRemoved(job.TombstonesRemovedBelow);
            var result = replica.Log.CompleteCompaction(job);

            // A queue's jobs have no estimate, and are as frequent as its segments.
            if (result is { } done && job.Estimate.DirtyBytes > 0)
            {
                ReplicaTrace.Compacted(replica.Logger, replica.Partition.Id, done.EndOffset, done.BytesBefore, done.BytesAfter, done.RecordsDropped);
            }

            return result;
        }
        catch (IOException e)
        {
            replica.Fail(e);
            return null;
        }
    }

    /// <summary>Returns the lowest position of the copies in progress: followers, and a move to another directory.</summary>
    private Offset KeepTombstonesFrom(LeaderCore? leader)
    {
        // A changed default can make a tiered topic compacted, and remote segments keep the older values.
        if (tiering.HasCopies)
        {
            return Offset.Zero;
        }

        var followers = leader?.KeepTombstonesFrom ?? new Offset(long.MaxValue);
        return Offset.Min(followers, replica.Logs.FindFuture(replica.Log.Partition)?.View.LogEndOffset ?? followers);
    }
}
