using System.Collections.Immutable;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;

namespace ActorBroker.Controllers;

/// <summary>Batches of the journal as they were read: their bytes, and what they are.</summary>
internal sealed record JournalSlice(ImmutableArray<JournalBatch> Batches, ReadOnlyMemory<byte> Bytes)
{
    public static JournalSlice Empty { get; } = new([], default);
}

/// <summary>
/// The metadata journal of a controller node on its disk: the log <c>__cluster_metadata-0</c>, the snapshots and the promise beside it. Its one writer is the
/// <see cref="JournalReplicaActor"/>; what says so may be called by any thread.
/// </summary>
public sealed class MetadataJournal
{
    private readonly PartitionLog log;
    private readonly TimeProvider time;
    private readonly JournalCheckpointFile checkpointFile;
    private JournalCheckpoint checkpoint;
    private bool isCheckpointSynced = true;
    private StoredSnapshot? snapshot;
    private bool isFresh;

    private MetadataJournal(LogManager logs, PartitionLog log, NodeId node, TimeProvider time, EarlierReplicas earlier)
    {
        this.log = log;
        this.time = time;
        Earlier = earlier;
        Space = new JournalSpace(logs, log);
        checkpointFile = new JournalCheckpointFile(Files, log.Directory.Path, log.Directory.Id.Value);
        if (checkpointFile.Read()?.Synced.Offset > Offset.Zero && log.View.SizeInBytes == 0
            && MetadataSnapshot.Find(Files, log.DirectoryPath).Count == 0)
        {
            // The journal is gone, for example because the storage engine could not open it and has set it aside.
            checkpointFile.WriteReplacement();
        }

        QuorumStateFile.TryRead(Files, log.DirectoryPath, out var votedAs);
        checkpoint = checkpointFile.Read() ?? new(ReplacementId.Matches(votedAs) ? votedAs : log.Directory.Id.Value, default, default);
        Self = new JournalReplica(node, checkpoint.ReplicaId);
    }

    /// <summary>Where the journal lives.</summary>
    public static TopicPartition Partition { get; } = new(TopicName.ClusterMetadata, 0);

    /// <summary>Records go with snapshots, never by their age; segments are small enough to copy.</summary>
    public static LogConfig Config { get; } = new()
    {
        SegmentBytes = 256 << 20, SegmentMs = long.MaxValue, RetentionMs = -1, UsesReserve = true, FileDeleteDelayMs = 0,
    };

    /// <summary>This replica: the node, and the id of the journal's log directory, or a new id after a repair.</summary>
    public JournalReplica Self { get; }

    /// <summary>The promise at the opening.</summary>
    internal ControllerEpoch Promised { get; private set; }

    /// <summary>The image of the newest snapshot at the opening: a node that starts knows at least this.</summary>
    public ClusterImage SnapshotImage { get; private set; } = ClusterImage.Empty;

    /// <summary>What snapshot and records at the opening tell of the logs that this node has.</summary>
    public EarlierReplicas Earlier { get; }

    /// <summary>The newest snapshot: its position and voters. Any thread.</summary>
    internal StoredSnapshot? Snapshot => Volatile.Read(ref snapshot);

    /// <summary>Bytes of the log that no snapshot holds yet, about. Any thread.</summary>
    internal long BytesSinceSnapshot => Snapshot is { } stored ? log.View.BytesBetween(stored.Position.Offset, log.View.LogEndOffset) : log.View.SizeInBytes;

    /// <summary>Gets the lowest offset that the files may have, which can be below the start of the log. Any thread.</summary>
    internal Offset FirstStoredOffset => log.View.SegmentBaseOffsets.First();

    internal JournalSpace Space { get; }

    internal OriginMarker Origin => new(Files, log.Directory.Path);

    /// <summary>Gets or sets whether the journal counts as restored from a copy, whatever <see cref="Origin"/> shows.</summary>
    internal bool AssumesRestored { get; set; }

    /// <summary>Gets or sets what the journal holds or is about to hold. The writer sets it; any thread may read it.</summary>
    internal JournalOutline Outline { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = JournalOutline.Empty;

    /// <summary>Gets or sets the damage that a read has found, until a snapshot replaces it. Any thread.</summary>
    internal JournalDamage? Damage { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Gets or sets the <see cref="Environment.TickCount64"/> since which the writer is busy; 0 while idle.</summary>
    internal long BusySince { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    private IFileSystem Files => log.Directory.FileSystem;

    /// <summary>A snapshot on disk.</summary>
    internal sealed record StoredSnapshot(JournalPosition Position, VoterSet? Voters);

    /// <summary>The promise and what the journal holds, for its one acceptor; read again for one that was restarted.</summary>
    internal (ControllerEpoch Promised, JournalOutline Outline) Load()
    {
        if (!isFresh)
        {
            Open();
        }

        isFresh = false;
        return (Promised, Outline);
    }

    /// <summary>Opens this node's journal.</summary>
    /// <exception cref="IOException">It cannot be read, or what it holds makes no sense.</exception>
    public static MetadataJournal Open(LogManager logs, NodeId node, TimeProvider time)
    {
        var journal = new MetadataJournal(logs, logs.GetOrCreate(Partition, TopicId.ClusterMetadata, Config), node, time, EarlierReplicas.Of(logs.Logs.Select(static log => (log.Partition, log.TopicId)), node));
        try
        {
            journal.Open();
            journal.Space.PrepareStart();
            return journal;
        }
        catch (InvalidDataException e)
        {
            throw new IOException($"the metadata journal in {journal.log.DirectoryPath} cannot be used: {e.Message}", e);
        }
    }

    /// <summary>Returns whether a batch shows that the log is not the one that the snapshot was taken from.</summary>
    internal static bool IsReplacedBy(JournalPosition snapshot, JournalBatch batch) =>
        batch.BaseOffset < snapshot.Offset && batch.NextOffset >= snapshot.Offset
        && new JournalPosition(batch.NextOffset, batch.Epoch) != snapshot;

    /// <summary>Batches from an offset on, as many whole ones as fit, at least one when there is one. Empty at the end, and for what is not there (any more).
    /// Any thread.</summary>
    /// <exception cref="IOException">They cannot be read.</exception>
    internal JournalSlice Read(Offset from, Offset upTo, int maxBytes)
    {
        var expected = Outline;
        var slice = ReadLog(from, upTo, maxBytes);
        var next = slice.Batches.IsEmpty ? from : slice.Batches[0].BaseOffset;
        foreach (var batch in slice.Batches)
        {
            // No checksum covers offsets and epochs. The writer may have changed the journal during the read.
            if (batch.BaseOffset != next || batch.NextOffset <= from || slice.Batches[0].BaseOffset > from
                || (batch.NextOffset > expected.Start.Offset && !expected.Contains(batch) && !Outline.Contains(batch)))
            {
                throw Damaged(log.DirectoryPath, $"the batch after offset {Offset.Max(from, next)} has a wrong offset or epoch");
            }

            next = batch.NextOffset;
        }

        return slice;
    }

    /// <summary>Like <see cref="Read"/>, but returns nothing if the batches are damaged. A snapshot soon replaces them.</summary>
    internal JournalSlice ReadIntact(Offset from, Offset upTo, int maxBytes)
    {
        try
        {
            return Read(from, upTo, maxBytes);
        }
        catch (JournalDamagedException)
        {
            return JournalSlice.Empty;
        }
    }

    /// <summary>The file of the newest snapshot. Any thread.</summary>
    /// <exception cref="IOException">The file is missing or damaged, or cannot be read.</exception>
    internal byte[] LoadSnapshot(JournalPosition position)
    {
        try
        {
            var bytes = MetadataSnapshot.Load(Files, log.DirectoryPath, position);
            MetadataSnapshot.Verify(bytes, position);
            return bytes;
        }
        catch (Exception e) when (e is InvalidDataException or FileNotFoundException)
        {
            var found = new JournalDamage(Path.Combine(log.DirectoryPath, MetadataSnapshot.FileName(position)), e.Message);
            // A newer snapshot may have replaced the file.
            throw Snapshot?.Position == position ? Damaged(found.Path, found.Reason) : new JournalDamagedException(found);
        }
    }

    internal void StorePromise(ControllerEpoch epoch, NodeId proposer)
    {
        QuorumStateFile.Write(Files, log.DirectoryPath, epoch, proposer, Self);
        StoreCheckpoint(checkpoint with { Promised = epoch }, sync: false);
    }

    /// <summary>Writes batches at the end, not yet durably.</summary>
    internal void Write(ReadOnlyMemory<byte> batches)
    {
        var result = log.AppendAsFollower(batches, time.GetUtcNow().ToUnixTimeMilliseconds());
        if (result.Status == AppendStatus.DiskFull)
        {
            throw new DiskFullException(log.DirectoryPath);
        }

        if (result.Status != AppendStatus.Appended)
        {
            throw new IOException($"the metadata journal in {log.DirectoryPath} cannot be written: {result.Status}", log.Directory.Failure);
        }

        Space.Replenish();
    }

    /// <summary>Syncs the log, and records its end in the checkpoint before anything is acknowledged.</summary>
    internal void Flush()
    {
        log.Flush();
        if (!Space.IsExhausted && log.View.LogEndOffset == Outline.EndOffset)
        {
            StoreCheckpoint(checkpoint with { Synced = Outline.End }, sync: false);
        }
    }

    /// <summary>Syncs the checkpoint if it has changed. Acknowledgements do not wait for this.</summary>
    internal void SyncCheckpoint()
    {
        if (!isCheckpointSynced)
        {
            StoreCheckpoint(checkpoint, sync: true);
        }
    }

    /// <summary>Durably moves the checkpoint back, before uncommitted batches after the position are dropped.</summary>
    internal void RewindCheckpoint(JournalPosition position)
    {
        if (checkpoint.Synced.Offset > position.Offset)
        {
            StoreCheckpoint(checkpoint with { Synced = position }, sync: true);
        }
    }

    internal void Truncate(Offset end)
    {
        RewindCheckpoint(Outline.PositionAt(end));
        log.TruncateTo(end);
    }

    /// <summary>Moves the high watermark, which tools read, and below which segments may go.</summary>
    internal void SetCommitted(Offset committed) => log.SetHighWatermark(committed);

    /// <summary>Writes a snapshot file, durably. Any thread, one at a time.</summary>
    internal void StoreSnapshot(JournalPosition position, VoterSet? voters, ReadOnlySpan<byte> bytes)
    {
        MetadataSnapshot.Store(Files, log.DirectoryPath, position, bytes);
        if (Snapshot is not { } newest || newest.Position.Offset < position.Offset)
        {
            Volatile.Write(ref snapshot, new StoredSnapshot(position, voters));
        }
    }

    /// <summary>Drops what the snapshot holds, and the older snapshots.</summary>
    internal void StartAt(JournalPosition position, bool isWhole)
    {
        if (isWhole)
        {
            log.TruncateFullyAndStartAt(position.Offset);
        }
        else
        {
            log.SetHighWatermark(position.Offset);
            log.SetLogStartOffset(position.Offset);
            if (log.View.SizeInBytes > 0)
            {
                RollIfPossible();
                log.ApplyRetention(time.GetUtcNow().ToUnixTimeMilliseconds());
            }
        }

        foreach (var older in MetadataSnapshot.Find(Files, log.DirectoryPath).Where(other => other.Offset < position.Offset))
        {
            MetadataSnapshot.Delete(Files, log.DirectoryPath, older);
        }
    }

    private void RollIfPossible()
    {
        try
        {
            if (Space.AllowsRoll)
            {
                log.Roll();
                Space.Replenish();
            }
        }
        catch (DiskFullException)
        {
            // The segment is removed after a later snapshot.
        }
    }

    private void Open()
    {
        Promised = QuorumStateFile.TryRead(Files, log.DirectoryPath)
            ?? throw Damaged(Path.Combine(log.DirectoryPath, QuorumStateFile.Name), "it is not valid JSON with an epoch");
        foreach (var position in MetadataSnapshot.Find(Files, log.DirectoryPath).Take(1))
        {
            (SnapshotImage, var voters) = MetadataSnapshot.Decode(LoadSnapshot(position), position);
            snapshot = new StoredSnapshot(position, voters);
            MaybeNote(SnapshotImage);
        }

        var start = snapshot is null ? JournalOutline.Empty : JournalOutline.OfSnapshot(snapshot.Position, snapshot.Voters);
        if (log.View.LogStartOffset > start.Start.Offset)
        {
            throw Damaged(
                log.DirectoryPath, $"its records start at offset {log.View.LogStartOffset}, and no snapshot covers the earlier offsets");
        }

        if (log.View.LogEndOffset < start.Start.Offset || !ContinuesFrom(start.Start))
        {
            // The end between a snapshot's arrival and the removal of the journal that it replaces.
            log.TruncateFullyAndStartAt(start.Start.Offset);
        }

        Outline = Scan(start);
        if (checkpoint.HasLostBatches(Promised, Outline))
        {
            throw Damaged(log.DirectoryPath, $"it was synced up to {checkpoint.Synced}, but ends at {Outline.End}");
        }

        // The acceptor acknowledges what it finds, including batches that the last process wrote and did not sync.
        if (log.RecoveryPoint < log.View.LogEndOffset)
        {
            log.Flush();
        }

        if (checkpoint with { Promised = Promised, Synced = Outline.End } is var current && current != checkpoint)
        {
            StoreCheckpoint(current, sync: false);
        }

        Earlier.EndOwn(Outline.EndOffset.Value);
        Promised = ControllerEpoch.Max(Promised, Outline.LastEpoch);
        isFresh = true;
    }

    /// <summary>Whether the log's records before the snapshot's end are those that the snapshot holds.</summary>
    private bool ContinuesFrom(JournalPosition position) => log.View.LogStartOffset >= position.Offset
        || !ReadLog(position.Offset - 1, log.View.LogEndOffset, maxBytes: 1).Batches.Any(batch => IsReplacedBy(position, batch));

    private JournalSlice ReadLog(Offset from, Offset upTo, int maxBytes)
    {
        var view = log.View;
        var read = view.Read(from, maxBytes, Offset.Min(upTo, view.LogEndOffset), atLeastOneBatch: true);
        try
        {
            if (read.Status == ReadStatus.Corrupt)
            {
                throw Damaged(log.DirectoryPath, $"it cannot be read at offset {from}");
            }

            if (read.Status != ReadStatus.Ok || from >= Offset.Min(upTo, view.LogEndOffset))
            {
                return JournalSlice.Empty;
            }

            // The journal has no gaps, and callers read up to the end of a batch.
            var bytes = read.Slice.IsEmpty ? throw Damaged(log.DirectoryPath, $"it has no batch at offset {from}") : read.Slice.ToArray();
            return new JournalSlice(JournalRecords.Parse(bytes), bytes);
        }
        catch (InvalidDataException e)
        {
            throw Damaged(log.DirectoryPath, $"reading from offset {from} failed: {e.Message}");
        }
        finally
        {
            if (read.Status == ReadStatus.Ok)
            {
                read.Slice.Release();
            }
        }
    }

    private JournalDamagedException Damaged(string path, string reason) => new(Damage = new JournalDamage(path, reason));

    private void StoreCheckpoint(JournalCheckpoint next, bool sync)
    {
        try
        {
            checkpointFile.Write(next, sync);
            (checkpoint, isCheckpointSynced) = (next, sync);
        }
        catch (DiskFullException) when (next.Synced.Offset >= checkpoint.Synced.Offset)
        {
            // The stored checkpoint is still a lower bound.
        }
    }

    private JournalOutline Scan(JournalOutline scanned)
    {
        const int readBytes = 1 << 20;
        while (ReadLog(scanned.EndOffset, log.View.LogEndOffset, readBytes) is { Batches.IsEmpty: false } slice)
        {
            MaybeNote(slice, scanned.EndOffset);
            foreach (var batch in slice.Batches)
            {
                scanned = batch.BaseOffset == scanned.EndOffset && batch.Epoch >= scanned.LastEpoch
                    ? scanned.Append(batch)
                    : throw Damaged(log.DirectoryPath, $"batch {batch} does not follow {scanned.End}");
            }
        }

        return scanned.EndOffset == log.View.LogEndOffset
            ? scanned
            : throw Damaged(log.DirectoryPath, $"its records end at {log.View.LogEndOffset}, but are readable only to {scanned.EndOffset}");
    }

    private void MaybeNote(ClusterImage image)
    {
        if (Earlier.WantsOwn)
        {
            Earlier.NoteOwn(image);
        }
    }

    /// <summary>Records that are not committed count as well: of a replica whose creation was never committed there is no log.</summary>
    private void MaybeNote(JournalSlice slice, Offset from)
    {
        if (Earlier.WantsOwn)
        {
            JournalRecords.ReadEvents(slice.Bytes.Span, from, (offset, change) => Earlier.NoteOwn(change, offset.Value));
        }
    }
}
