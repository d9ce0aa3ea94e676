using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Looks in a partition's log for records that members of a share group may have, and gives them out.</summary>
/// <param name="duplicates">Knows the ids of earlier records; null while the group takes all.</param>
internal sealed class SharePartitionReader(Partition partition, ShareGroupConfig config, DuplicateWindow? duplicates, TimeProvider time)
{
    /// <summary>How often the log is read in vain, as where transactions were aborted, before others have their turn.</summary>
    private const int LooksInARow = 16;

    /// <summary>Null while headers say nothing of a record's delivery.</summary>
    private readonly RecordScheduler? scheduler = config.SchedulesRecords ? new RecordScheduler(partition, config, duplicates, time) : null;

    public ShareGroupConfig Config => config;

    private MonotonicTime Now => MonotonicTime.Of(time);

    /// <summary>One with later settings. It knows the ids of earlier records when these count as before.</summary>
    public SharePartitionReader With(ShareGroupConfig latest) => new(
        partition, latest, (latest.DuplicateIdHeader, latest.DuplicateWindowMs) == (config.DuplicateIdHeader, config.DuplicateWindowMs) ? duplicates : new DuplicateWindow(latest.DuplicateWindowMs), time);

    /// <param name="isMore">Whether there was nothing so far, but may be something behind what nobody gets.</param>
    /// <returns>Null when there is nothing to be had.</returns>
    public SharedRecords? Acquire(SharePartition core, in AcquireRequest wanted, int maxBytes, out bool isMore)
    {
        isMore = false;

        // One moment for each look: a record whose time comes while the log is read is not among what was read.
        var looks = 0;
        for (var now = Now; looks < LooksInARow && core.CanAcquire(now); looks++, now = Now)
        {
            if (scheduler is not null)
            {
                var unscheduled = core.FindUnscheduled();
                if (scheduler.Run(core, now) is not (ReplicaError.None or ReplicaError.OffsetOutOfRange))
                {
                    return SharedRecords.Nothing(ShareError.Unreadable);
                }

                if (!core.HasAvailable(now) && core.FindUnscheduled() == unscheduled)
                {
                    break;
                }

                if (!core.HasAvailable(now))
                {
                    continue;
                }
            }

            var next = core.FindNext(now);
            var read = Read(next, maxBytes);
            if (read.Error == ReplicaError.OffsetOutOfRange || (read.Error == ReplicaError.None && read.Records.Size == 0))
            {
                break;
            }

            if (read.Error != ReplicaError.None)
            {
                return SharedRecords.Nothing(ShareError.Unreadable);
            }

            if (Acquire(core, wanted, next, read, now) is { } records)
            {
                return records;
            }
        }

        isMore = scheduler is not null && looks == LooksInARow;
        return null;
    }

    /// <summary>Bytes of records that a member could have now.</summary>
    public int Measure(SharePartition core, int maxBytes)
    {
        var now = Now;
        scheduler?.Run(core, now);
        if (!core.CanAcquire(now) || (scheduler is not null && !core.HasAvailable(now)))
        {
            return 0;
        }

        var read = Read(core.FindNext(now), maxBytes);
        read.Records.Release();
        if (read is { IsRemote: true, Records.Size: > 0 })
        {
            // Remote records end with their cache entry, so waiting would not add to them.
            return int.MaxValue;
        }

        return read.Error is ReplicaError.None or ReplicaError.OffsetOutOfRange ? read.Records.Size : int.MaxValue;
    }

    /// <returns>Null when there was nothing to be had in the batches.</returns>
    private static SharedRecords? Acquire(SharePartition core, in AcquireRequest wanted, Offset next, in PartitionRead read, MonotonicTime now)
    {
        try
        {
            // Behind the window there is one new batch more than wanted at most.
            var batches = read.Records.ReadHeaders(Offset.Max(next, core.EndOffset) + wanted.MaxRecords);
            var acquired = core.Acquire(wanted, AbortedBatches.Mark(batches, read.Aborted), now);
            if (acquired.Count == 0)
            {
                read.Records.Release();
                return null;
            }

            var first = batches.First(batch => batch.Last >= acquired[0].First);
            var last = batches.Last(batch => batch.First <= acquired[^1].Last);
            return new SharedRecords(ShareError.None, read.Records.Between(first, last), acquired);
        }
        catch (IOException)
        {
            read.Records.Release();
            return SharedRecords.Nothing(ShareError.Unreadable);
        }
    }

    private PartitionRead Read(Offset from, int maxBytes) => partition.Read(from, maxBytes, config.ToIsolation(), atLeastOneBatch: true, LeaderEpoch.Unknown);
}
