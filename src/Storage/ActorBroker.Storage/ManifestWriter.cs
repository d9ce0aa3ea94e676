using ActorBroker.Model;
using ActorBroker.Storage.Appending;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage;

/// <summary>Stores the current state of a log in its <see cref="LogManifest"/>. Used by the log's writer.</summary>
internal readonly struct ManifestWriter(PartitionLog log, LogSegments segments, LogBounds offsets, EpochHistory epochs, LogFlusher flusher)
{
    /// <summary>A long manifest is rewritten only for this fraction of new segments, so that a roll has a constant cost.</summary>
    private const int UnlistedFraction = 32;

    /// <summary>Writes the manifest after a change of the segments. One that only lacks the newest segments still holds.</summary>
    public void WriteIfDue()
    {
        var listed = segments.Manifest.WrittenSegments;
        if (segments.All.Length <= listed || segments.All.Length - listed > listed / UnlistedFraction)
        {
            Write();
        }
    }

    /// <summary>Writes the manifest if the log's start or end has moved since the last one.</summary>
    public void Refresh()
    {
        if (!segments.Manifest.Covers(offsets))
        {
            Write();
        }
    }

    public void Write()
    {
        if (!segments.Manifest.IsKept || log.Directory.IsOffline || flusher.HasStopped || offsets.End == Offset.Zero)
        {
            return;
        }

        var manifest = new LogManifest
        {
            TopicId = log.TopicId,
            LogStart = offsets.Start,
            LogEnd = offsets.End,
            RecoveryPoint = log.RecoveryPoint,
            TombstoneWatermark = segments.Tombstones.Value,
            HasRemotePrefix = segments.Prefix.Exists,
            Epochs = epochs.Cache,
            Segments = Array.ConvertAll(segments.All, SegmentRecord.Of),
        };
        segments.Manifest.Write(manifest, log.Partition);
    }
}
