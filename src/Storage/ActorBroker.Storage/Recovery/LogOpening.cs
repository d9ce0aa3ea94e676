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
    bool WasCleanShutdown, Offset RecoveryPoint, Offset LogStartOffset, Offset HighWatermark, bool LostPower = false,
    Offset FirstDirtyOffset = default)
{
    /// <summary>Gets whether the log keeps a manifest and checks its files against it. The metadata journal has its own checks.</summary>
    internal bool IsChecked { get; init; }

    /// <summary>Gets whether the checkpoints show that no other program has used the directory.</summary>
    internal bool WasLastUsedByThisRelease { get; init; }

    /// <summary>Gets whether another program, which may have left the manifests in place, has written the checkpoints.</summary>
    internal bool MayHaveStaleManifest { get; init; }
}

/// <summary>What opening a log found and did.</summary>
/// <param name="ScannedBytes">Bytes beyond the recovery point whose checksums were verified.</param>
/// <param name="CutBytes">Bytes of a torn tail that were cut off, segments behind it included.</param>
/// <param name="CutFrom">The log end after the cut.</param>
/// <param name="Reason">Why the tail was cut; null when it was not.</param>
/// <param name="RebuiltIndexes">Segments whose indexes were missing or corrupt and were made again.</param>
public sealed record RecoveryReport(
    TopicPartition Partition, long ScannedBytes, long CutBytes, Offset CutFrom, string? Reason, int RebuiltIndexes)
{
    /// <inheritdoc cref="Segments.SegmentScan.EndsAtChecksum"/>
    internal bool IsCutAtChecksum { get; init; }
}

/// <summary>Finds a log's files, recovers what a crash left of them, or makes the first ones. What it found is the state that the log begins with.</summary>
internal sealed class LogOpening
{
    private OpenState saved;

    public LogOpening(DirectoryState state, PartitionDirectory directory, TopicIdPartition partition, OpenState saved)
    {
        this.saved = saved;
        State = state;
        Directory = directory;
        Partition = partition;
        Segments = new LogSegments(state, directory, Offsets);
        Epochs = new EpochHistory(state, directory);
        Producers = new ProducerState(state, directory, Segments, Offsets) { Table = { Memory = state.ProducerMemory } };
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

    public OpeningFindings Findings { get; } = new();

    /// <returns>What was recovered; null when there was nothing to do.</returns>
    public RecoveryReport? Open(TopicPartition partition, LogConfig config)
    {
        try
        {
            RecoveryReport? found = null;
            State.Guard(() => found = Run(partition, config));
            return found;
        }
        catch
        {
            Producers.Table.Memory = null;
            throw;
        }
    }

    private RecoveryReport? Run(TopicPartition partition, LogConfig config)
    {
        if (!State.FileSystem.DirectoryExists(Directory.Path))
        {
            State.FileSystem.CreateDirectory(Directory.Path);
            WriteMetadata();
            StartAnew(saved.LogStartOffset, isFirst: true);
            return null;
        }

        var files = SegmentFiles.List(State.Handles, Directory);
        var manifest = ReadManifest(partition, files);
        saved = saved with { LogStartOffset = Offset.Max(saved.LogStartOffset, manifest?.LogStart ?? saved.LogStartOffset) };
        var check = new ManifestCheck(State, Directory, saved, manifest, Findings);
        ReadMetadata(manifest);
        Segments.Prefix.Exists = files.Contains(RemotePrefixFile.Name);
        check.RestorePrefix(Segments.Prefix);
        var prefix = Segments.Prefix.Read();
        check.RestoreSegments(files, Offset.Max(saved.LogStartOffset, prefix?.LocalStart ?? Offset.Zero));
        if (prefix is not null)
        {
            // Completes a local deletion, or a restart at the leader's local start, that a crash interrupted.
            files.DeleteBelow(prefix.LocalStart, State.Handles, Directory);
            if (files.Segments.Count == 0)
            {
                StartAfter(prefix, files);
                check.CheckEnd(Offsets.End, Segments.Manifest);
                Segments.Manifest.Drop();
                return null;
            }
        }

        if (files.Segments.Count == 0)
        {
            StartAnew(saved.LogStartOffset);
            check.CheckEnd(Offsets.End, Segments.Manifest);
            Segments.Manifest.Drop();
            return null;
        }

        var hasEpochs = Epochs.TryLoad();
        var recovery = new LogRecovery(State, Directory, config, files, saved, Epochs.Cache, Findings)
        {
            SyncedEnd = manifest?.RecoveryPoint ?? Offset.Zero,
        };
        TakeSegments(recovery.Run(), recovery.LogEndOffset, prefix, manifest);
        check.CheckEnd(recovery.LogEndOffset, Segments.Manifest);

        // Only a power failure can leave the checkpoint behind the batches, whose own epochs may be damaged.
        var epochs = !hasEpochs ? EpochsOfAllBatches() : saved is { IsChecked: true, LostPower: false } ? Epochs.Cache : recovery.Epochs;
        epochs = prefix?.FollowedBy(epochs) ?? epochs;
        if (partition.Topic != TopicName.ClusterMetadata)
        {
            var path = Directory.Combine(LogFileNames.LeaderEpochCheckpoint);
            epochs = new EpochCheck(Segments, Offsets, path, saved is { LostPower: true, WasCleanShutdown: false }, Findings)
                .Run(epochs, manifest);
        }

        Epochs.CutTo(epochs.TruncateFromEnd(Offsets.End).TruncateFromStart(Offsets.Start));
        Producers.Load(files.Snapshots, RecoveryPoint);
        Array.ForEach(Segments.All, static segment => segment.Aborted.TrimFile());
        if (saved.IsChecked)
        {
            check.CheckIndexes(Segments, Producers);
        }

        return recovery.Report(partition);
    }

    private LogManifest? ReadManifest(TopicPartition partition, SegmentFiles files)
    {
        Segments.Manifest.Exists = files.Contains(ManifestFile.Name);
        if (saved is { IsChecked: true, MayHaveStaleManifest: false } && Segments.Manifest.Read(partition) is { } manifest
            && ManifestCheck.Describes(manifest, files))
        {
            return manifest;
        }

        Segments.Manifest.Drop();
        return null;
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

    private void TakeSegments(Segment[] found, Offset logEndOffset, RemotePrefix? prefix, LogManifest? manifest)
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
            Segments.Manifest.Drop();
            foreach (var segment in found)
            {
                segment.DeleteFiles();
            }

            Segments.StartAt(start);
        }

        RecoveryPoint = saved.WasCleanShutdown ? Offsets.End : Offset.Max(Offset.Zero, Offset.Min(saved.RecoveryPoint, Offsets.End));
        FirstDirtyOffset = saved.FirstDirtyOffset;
        Segments.Tombstones.Load(FirstDirtyOffset, Offsets.End, manifest?.TombstoneWatermark ?? Offset.Zero);
        // Indexes that recovery made are to be synced with the next flush.
        Directory.IsUnsynced |= !saved.WasCleanShutdown;
    }

    private void ReadMetadata(LogManifest? manifest)
    {
        var path = Directory.Combine(LogFileNames.PartitionMetadata);
        var listed = manifest?.TopicId ?? TopicId.Zero;
        var found = TopicId.Zero;
        try
        {
            found = PartitionMetadataFile.Read(State.FileSystem, path);
        }
        catch (CorruptFileException) when (listed != TopicId.Zero && PartitionMetadataFile.IsDamagedFormOf(State.FileSystem, path, listed))
        {
            // The manifest has the id. A directory with an entirely different file is set aside for the operator.
        }

        if (listed != TopicId.Zero && found != listed)
        {
            Partition = Partition with { TopicId = listed };
            RestoreMetadata();
            Findings.Warnings.Add($"{path} was damaged or missing, and was restored from the manifest");
        }
        else if (found != TopicId.Zero)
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

    private void WriteMetadata()
    {
        PartitionMetadataFile.Write(State.FileSystem, Directory.Combine(LogFileNames.PartitionMetadata), Partition.TopicId);
        Directory.HasUnsyncedId = true;
    }

    private LeaderEpochCache EpochsOfAllBatches()
    {
        var epochs = LeaderEpochCache.Empty;
        Segments.Visit(Offsets.Start, (header, _, _) => epochs = epochs.With(header.LeaderEpoch, header.BaseOffset));
        return epochs;
    }
}
