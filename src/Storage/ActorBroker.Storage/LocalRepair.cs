using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Repair;

namespace ActorBroker.Storage;

/// <summary>The repairs that need no other replica. Used by the log's writer.</summary>
internal sealed class LocalRepair(PartitionLog log, LogSegments segments, ProducerState producers)
{
    /// <summary>Rebuilds the indexes that are known to be damaged, and returns their paths.</summary>
    /// <exception cref="IOException">The directory has failed.</exception>
    public List<string> RebuildIndexes()
    {
        List<string> rebuilt = [];
        if (!Array.Exists(segments.All, static segment => segment.HasDamagedIndex || segment.Aborted.IsDamaged))
        {
            return rebuilt;
        }

        try
        {
            log.Directory.Guard(() =>
            {
                // A segment with damaged batches waits for their repair.
                foreach (var segment in segments.All.Where(segment => log.Damage.RangesOf(segment.Log).Count == 0))
                {
                    if (segment.Aborted.IsDamaged && producers.RebuildAborted(segment))
                    {
                        rebuilt.Add(segment.Aborted.File.Path);
                    }

                    if (segment.HasDamagedIndex)
                    {
                        segments.RebuildIndexes(segment, log.Config.IndexIntervalBytes);
                        rebuilt.AddRange(segment.OffsetIndex.File.Path, segment.TimeIndex.File.Path);
                    }
                }
            });
        }
        finally
        {
            log.Publish();
        }

        return rebuilt;
    }

    /// <summary>Repairs a span whose batches have only a wrong base offset or leader epoch that their neighbors determine.</summary>
    /// <exception cref="IOException">The directory has failed.</exception>
    public bool TryFixHeaders(DamagedSpan span)
    {
        var end = span.Position + span.Length;
        var ranges = log.Damage.RangesOf(span.Segment).FindAll(range => range.Position >= span.Position && range.Position < end);
        if (ranges.Count == 0 || ranges.Exists(static range => range.Fix is null))
        {
            return false;
        }

        log.Directory.Guard(() => ranges.ForEach(range => range.Fix!.Value.Apply(span.Segment, range.Position)));
        log.Damage.Forget(span.Segment, span.Position, end);
        return true;
    }
}
