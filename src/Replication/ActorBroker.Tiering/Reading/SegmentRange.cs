using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Reading;

/// <summary>The offsets that a read takes from one remote segment. The segment may have more on both sides.</summary>
internal sealed record SegmentRange(SegmentKey Key, Offset From, Offset End, long MaxTimestampMs)
{
    /// <summary>Divides a range among the segments of the catalog, so that overlapping copies yield each offset once.</summary>
    /// <exception cref="RemoteReadException">The catalog does not cover the range. Skipping the rest would lose records.</exception>
    public static IEnumerable<SegmentRange> Split(RemoteRange range, RemoteLog catalog)
    {
        var (partition, from, end) = range;
        var topic = new TopicKey(partition.RemoteName, partition.TopicId);
        foreach (var segment in catalog.From(from))
        {
            if (from >= end || from < Offset.Min(catalog.StartOffset, segment.BaseOffset))
            {
                break;
            }

            var until = Offset.Min(segment.EndOffset, end);
            yield return new(new(topic, partition.Id.Partition, segment.BaseOffset, segment.Id), from, until, segment.MaxTimestampMs);
            from = until;
        }

        if (from < end)
        {
            throw new RemoteReadException($"Node {partition.Self} knows no remote segment for offset {from} of {partition.Id}.");
        }
    }

    /// <summary>Returns the indexes of the chunks that can have records of the range.</summary>
    public (int First, int End) ChunksIn(SegmentManifest manifest) =>
        (IndexOf(manifest, From), Math.Min(IndexOf(manifest, End - 1) + 1, manifest.Chunks.Count));

    private static int IndexOf(SegmentManifest manifest, Offset offset)
    {
        var (low, high) = (0, manifest.Chunks.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = manifest.Chunks[middle].NextOffset <= offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
