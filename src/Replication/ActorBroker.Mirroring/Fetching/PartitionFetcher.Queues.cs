using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>A log start offset of a queue at the source, which its mirror has not adopted yet.</summary>
internal sealed record HeldTrim(PartitionFetcher Fetcher, FetchAssignment Assignment, long Start);

/// <summary>Retains a queue's finished messages, because the mirror of the queue to which they have moved may be behind.</summary>
internal sealed partial class PartitionFetcher
{
    private long sourceStart;
    private long allowedStart;

    public HeldTrim? FindHeldTrim()
    {
        lock (gate)
        {
            return sourceStart > allowedStart ? new(this, Assignment, sourceStart) : null;
        }
    }

    public void Allow(HeldTrim trim)
    {
        lock (gate)
        {
            if (ReferenceEquals(trim.Assignment, Assignment))
            {
                allowedStart = trim.Start;
            }
        }
    }

    /// <summary>Notes the source's log start offset, and returns the one that the mirror may have.</summary>
    private long LimitStart(long start)
    {
        if (!Assignment.HoldsFinished)
        {
            return start;
        }

        sourceStart = start;
        return Math.Min(start, allowedStart);
    }

    /// <summary>Continues at an offset beyond the end. An empty batch, as compaction leaves them, preserves the earlier records.</summary>
    private Task<MirrorOutcome> SkipToAsync(Partition replica, long offset)
    {
        if (!Assignment.HoldsFinished || replica.LogStartOffset == replica.LogEndOffset)
        {
            return replica.AdvanceMirrorStartAsync(new Offset(offset), Assignment.Epoch);
        }

        using var filler = new RecordBatchBuilder(new BatchProperties { BaseOffset = offset - 1, LastOffsetDelta = 0 });
        return replica.AppendMirroredAsync(filler.BuildArray(), replica.LogEndOffset, Assignment.Epoch);
    }
}
