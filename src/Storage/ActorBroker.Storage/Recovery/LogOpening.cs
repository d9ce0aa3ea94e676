using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Recovery;

/// <summary>What the log directory's checkpoints say about a log that is opened.</summary>
/// <param name="WasCleanShutdown">Whether the node closed its logs in order: then nothing is recovered.</param>
/// <param name="RecoveryPoint">Everything below was flushed; 0 when unknown.</param>
/// <param name="LostPower">Whether the operating system may have gone down too: then index entries that no flush covered may be missing or torn
/// anywhere, and those of segments that are not flushed whole are made again.</param>
/// <param name="FirstDirtyOffset">Everything below was compacted.</param>
public readonly record struct OpenState(
    bool WasCleanShutdown, Offset RecoveryPoint, Offset LogStartOffset, Offset HighWatermark, bool LostPower = false, Offset FirstDirtyOffset = default);

/// <summary>What opening a log found and did.</summary>
/// <param name="ScannedBytes">Bytes beyond the recovery point whose checksums were verified.</param>
/// <param name="CutBytes">Bytes of a torn tail that were cut off, segments behind it included.</param>
/// <param name="CutFrom">The log end after the cut.</param>
/// <param name="Reason">Why the tail was cut; null when it was not.</param>
/// <param name="RebuiltIndexes">Segments whose indexes were missing or corrupt and were made again.</param>
public sealed record RecoveryReport(TopicPartition Partition, long ScannedBytes, long CutBytes, Offset CutFrom, string? Reason, int RebuiltIndexes);

/// <summary>Finds a log's files, recovers what a crash left of them, or makes the first ones. What it found is the state that the log begins with.</summary>
internal sealed class LogOpening
{
    private readonly OpenState saved;

    public LogOpening(DirectoryState state, PartitionDirectory directory, TopicIdPartition partition, OpenState saved)
    {
        this.saved = saved;
        State = state;
        Directory = directory;
        Partition = partition;
        Segments = new LogSegments(state, directory, Offsets);
        Epochs = new EpochHistory(state, directory);
        Producers = new ProducerState(state, directory, Segments, Offsets);
    }

    public DirectoryState State { get; }

    public PartitionDirectory Directory { get; }

    /// <summary>With the id in partition.metadata where there is one.</summary>
    public TopicIdPartition Partition { get; private set; }

    public LogBounds Offsets { get; } = new();

    public LogSegments Segments { get; }

    public EpochHistory Epochs { get; }

    public ProducerState Producers { get; }

    /// <summary>Everything below survives a power failure.</summary>
    public Offset RecoveryPoint { get; private set; }

    /// <summary>Everything below was compacted.</summary>
    public Offset FirstDirtyOffset { get; private set; }

    /// <returns>What was recovered; null when there was nothing to do.</returns>
    public RecoveryReport? Run(TopicPartition partition, LogConfig config)
    {
        if (!State.FileSystem.DirectoryExists(Directory.Path))
        {
            State.FileSystem.CreateDirectory(Directory.Path);
            WriteMetadata();
            StartAnew(saved.LogStartOffset, isFirst: true);
            return null;
        }

        ReadMetadata();
        var files = SegmentFiles.List(State.Handles, Directory);
        Segments.Prefix.Exists = files.Contains(RemotePrefixFile.Name);
        var prefix = Segments.Prefix.Read();
        if (prefix is not null)
        {
            // Completes a local deletion, or a restart at the leader's local start, that a crash interrupted.
            files.DeleteBelow(prefix.LocalStart, State.Handles, Directory);
            if (files.Segments.Count == 0)
            {
                StartAfter(prefix, files);
                return null;
            }
        }

        if (files.Segments.Count == 0)
        {
            StartAnew(saved.LogStartOffset);
            return null;
        }

        var hasEpochs = Epochs.TryLoad();
        var recovery = new LogRecovery(State, Directory, config, files, saved, Epochs.Cache);
        TakeSegments(recovery.Run(), recovery.LogEndOffset, prefix);
        var epochs = hasEpochs ? recovery.Epochs : EpochsOfAllBatches();
        epochs = prefix?.FollowedBy(epochs) ?? epochs;
        Epochs.CutTo(epochs.TruncateFromEnd(Offsets.End).TruncateFromStart(Offsets.Start));
        Producers.Load(files.Snapshots, RecoveryPoint);
        Array.ForEach(Segments.All, static segment => segment.Aborted.TrimFile());
        return recovery.Report(partition);
    }

    /// <summary>The log is one empty segment.</summary>
    private void StartAnew(Offset offset, bool isFirst = false)
    {
        Segments.StartAt(Offset.Max(Offset.Zero, offset), isFirst);
        RecoveryPoint = Offsets.End;
    }

    private void StartAfter(RemotePrefix prefix, SegmentFiles files)
    {
        StartAnew(Offset.Max(saved.LogStartOffset, prefix.LocalStart));
        Offsets.Load(Offset.Max(saved.LogStartOffset, prefix.LogStart), Offsets.End, Offsets.End);
        Epochs.CutTo(prefix.Epochs.TruncateFromStart(Offsets.Start).TruncateFromEnd(Offsets.End));
        Producers.Load(files.Snapshots, RecoveryPoint);
    }

    private void TakeSegments(Segment[] found, Offset logEndOffset, RemotePrefix? prefix)
    {
        Segments.Load(found);
        var start = Offset.Max(saved.LogStartOffset, prefix?.LogStart ?? found[0].BaseOffset);
        if (start <= logEndOffset)
        {
            Offsets.Load(start, Offset.Max(saved.HighWatermark, found[0].BaseOffset), logEndOffset);
        }
        else
        {
            // Everything that was left lies below the log start: begin anew there.
            foreach (var segment in found)
            {
                segment.DeleteFiles();
            }

            Segments.StartAt(start);
        }

        RecoveryPoint = saved.WasCleanShutdown ? Offsets.End : Offset.Max(Offset.Zero, Offset.Min(saved.RecoveryPoint, Offsets.End));
        FirstDirtyOffset = saved.FirstDirtyOffset;
        Segments.Tombstones.Load(FirstDirtyOffset, Offsets.End);
        // Indexes that recovery made are to be synced with the next flush.
        Directory.IsUnsynced |= !saved.WasCleanShutdown;
    }

    private void ReadMetadata()
    {
        var found = PartitionMetadataFile.Read(State.FileSystem, Directory.Combine(LogFileNames.PartitionMetadata));
        if (found != TopicId.Zero)
        {
            Partition = Partition with { TopicId = found };
        }
        else if (Partition.TopicId != TopicId.Zero)
        {
            RestoreMetadata();
        }
    }

    /// <summary>Writes partition.metadata again, which a power failure took. On a full disk the next start does it.</summary>
    private void RestoreMetadata()
    {
        try
        {
            WriteMetadata();
        }
        catch (DiskFullException)
        {
        }
    }

    private void WriteMetadata() =>
        PartitionMetadataFile.Write(State.FileSystem, Directory.Combine(LogFileNames.PartitionMetadata), Partition.TopicId);

    private LeaderEpochCache EpochsOfAllBatches()
    {
        var epochs = LeaderEpochCache.Empty;
        Segments.Visit(Offsets.Start, (header, _, _) => epochs = epochs.With(header.LeaderEpoch, header.BaseOffset));
        return epochs;
    }
}
