using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model;
using ActorBroker.Storage.Appending;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Commits;
using ActorBroker.Storage.Compaction;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Repair;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage;

/// <summary>The log of one partition replica, in Kafka's own files. One writer - the replica's actor - calls everything here, except what says
/// that any thread may; everybody else reads the immutable <see cref="View"/>. An idle log has no open file, no thread and no timer.
/// Methods that change files throw <see cref="DirectoryOfflineException"/> when the log directory fails or has failed; appends say so with a
/// status instead. Times are the wall clock's, milliseconds since 1970.</summary>
/// <remarks>What the writer does is done by objects with one reason each, over the same <see cref="LogSegments"/> and <see cref="LogBounds"/>. This one decides
/// whether it may be done now, and shows readers the outcome.</remarks>
public sealed class PartitionLog : ICommittable
{
    private readonly DirectoryState state;
    private readonly PartitionDirectory directory;
    private readonly PublishedLog published;
    private readonly LogBounds offsets;
    private readonly LogSegments segments;
    private readonly EpochHistory epochs;
    private readonly ProducerState producers;
    private readonly LogFlusher flusher;
    private readonly LogCompaction compaction;

    /// <summary>Null until the first append of their kind: most logs of a node are idle.</summary>
    private DeletionAllowance? deletions;
    private LeaderAppender? leader;
    private FollowerAppender? follower;
    private ReadOnlyMemory<byte>[]? one;

    private LogConfig config;
    private bool closed;

    private PartitionLog(LogOpening opening, TopicPartition partition, LogConfig config)
    {
        Partition = partition;
        TopicId = opening.Partition.TopicId;
        state = opening.State;
        published = new PublishedLog(state.Scans);
        UpdateConfig(config);
        directory = opening.Directory;
        offsets = opening.Offsets;
        segments = opening.Segments;
        epochs = opening.Epochs;
        producers = opening.Producers;
        flusher = new LogFlusher(state, directory, published, opening.RecoveryPoint);
        compaction = new LogCompaction(state, directory, published, segments, producers, flusher, opening.FirstDirtyOffset);
        Publish();
        if (opening.RecoveryPoint < offsets.End)
        {
            flusher.OnAppended(state.WallClockMs, config);
        }
        else if (!directory.IsUnsynced && !segments.Active.HasUnsyncedIndexes)
        {
            flusher.Flush(); // It has nothing to sync, and learns where the next commit begins.
        }
    }

    public TopicPartition Partition { get; }

    /// <summary>The id in partition.metadata; zero when the directory has none.</summary>
    public TopicId TopicId { get; private set; }

    /// <summary>The log directory. Any thread.</summary>
    public DirectoryState Directory => state;

    /// <summary>The partition's own directory. Any thread.</summary>
    public string DirectoryPath => directory.Path;

    public LogConfig Config => Volatile.Read(ref config);

    /// <summary>The log as it is now. Any thread.</summary>
    public LogView View => published.View;

    /// <summary>Everything below is synced in the log's own files: a start need not verify it. Any thread.</summary>
    public Offset RecoveryPoint => flusher.RecoveryPoint;

    /// <summary>The records below survive a power failure, there or in the directory's commit log. Any thread.</summary>
    public Offset FlushedOffset => flusher.FlushedOffset;

    /// <summary>Milliseconds since 1970 of the first append that no flush has covered; <see cref="long.MaxValue"/> when there is none. Any
    /// thread.</summary>
    public long FirstUnflushedMs => flusher.FirstUnflushedMs;

    /// <summary>Producers that the log remembers.</summary>
    public int ProducerCount => producers.Table.Count;

    /// <summary>Damage that was found and is still part of the log. Any thread.</summary>
    public IReadOnlyList<CorruptRange> CorruptRanges =>
        Damage.IsEmpty ? [] : [.. View.Content.Segments.SelectMany(segment => Damage.RangesOf(segment.Log))];

    /// <summary>Everything below was compacted before. Any thread.</summary>
    public Offset FirstDirtyOffset => compaction.FirstDirtyOffset;

    /// <summary>Why the log is not compacted any more until restart; null when nothing is wrong. Any thread.</summary>
    public string? CompactionProblem => compaction.Problem;

    /// <summary>Gets whether opening the log found that it lost records, in a way that no interrupted write explains.</summary>
    internal bool HasLostRecords { get; private init; }

    /// <summary>Gets the damage that opening the log found; null if there was none.</summary>
    internal OpeningFindings? Findings { get; private init; }

    internal LocalRepair LocalRepair => new(this, segments, producers);

    /// <summary>What is not served. Any thread.</summary>
    internal KnownDamage Damage => published.Damage;

    internal LogCompaction Compaction => compaction;

    internal LogTiers Tiers => new(this, segments, offsets, epochs, producers, flusher);

    internal LogRetention Retention => new(state, segments, offsets, Rolling, epochs, producers);

    /// <summary>Opens the log in the directory that Kafka would give it, or creates it there. Any thread; the caller becomes the writer or hands the log
    /// to it. Throws <see cref="DirectoryOfflineException"/> when the directory fails.</summary>
    /// <param name="topicId">For partition.metadata of a new log; of an existing one the file counts, see <see cref="TopicId"/>.</param>
    /// <param name="report">Null when there was nothing to recover.</param>
    public static PartitionLog Open(
        DirectoryState state, TopicPartition partition, TopicId topicId, LogConfig config, OpenState saved, out RecoveryReport? report) =>
        Open(state, LogFileNames.Directory(partition), partition, topicId, config, saved, out report);

    /// <param name="name">Of the partition's directory, where it is not the usual one.</param>
    internal static PartitionLog Open(
        DirectoryState state, string name, TopicPartition partition, TopicId topicId, LogConfig config, OpenState saved, out RecoveryReport? report)
    {
        var directory = new PartitionDirectory(Path.Combine(state.Path, name));
        var opening = new LogOpening(state, directory, new TopicIdPartition(topicId, partition.Partition), saved);
        var found = report = opening.Open(partition, config);
        var cutAtChecksum = found is { IsCutAtChecksum: true };
        var log = new PartitionLog(opening, partition, config)
        {
            HasLostRecords = opening.Findings.HasLostRecords || (cutAtChecksum && !saved.LostPower),
            Findings = opening.Findings is { Warnings.Count: 0, DamagedSegments.Count: 0 } ? null : opening.Findings,
        };
        log.segments.Manifest.IsKept = saved.IsChecked;
        return log;
    }

    [MemberNotNull(nameof(config))]
    public void UpdateConfig(LogConfig config)
    {
        if (config.MaxDecompressedMessageBytes > this.config?.MaxDecompressedMessageBytes)
        {
            compaction.Resume();
        }

        Volatile.Write(ref this.config, config);
        state.Scans.Request(DirectoryScans.IntervalFlushes);
        published.Changed?.Invoke();
    }

    /// <summary>Gives the directory its topic id when it has none (directories of old Kafka versions).</summary>
    public void AssignTopicId(TopicId id)
    {
        if (TopicId == id)
        {
            return;
        }

        state.Guard(() => segments.Manifest.Drop());
        state.Guard(() => PartitionMetadataFile.Write(state.FileSystem, directory.Combine(LogFileNames.PartitionMetadata), id));
        TopicId = id;
        directory.HasUnsyncedId = true;
        directory.IsUnsynced = true;
    }

    /// <summary>Moves the high watermark forward; it is bounded by the log end. Returns whether it moved.</summary>
    public bool SetHighWatermark(Offset highWatermark)
    {
        if (!offsets.TryRaiseHighWatermark(highWatermark))
        {
            return false;
        }

        producers.Table.OnHighWatermark(offsets.HighWatermark);
        published.Publish(View.Content, offsets, producers.Table.FirstUnstableOffset);
        return true;
    }

    /// <summary>Moves the log start forward (DeleteRecords, or what the leader says). False when the offset is past the high watermark.
    /// Segments below go with the next <see cref="ApplyRetention(long)"/>.</summary>
    public bool SetLogStartOffset(Offset offset)
    {
        if (offset > offsets.HighWatermark)
        {
            return false;
        }

        if (offset <= offsets.Start)
        {
            return true;
        }

        offsets.RaiseStart(offset);
        segments.DropExpiredPrefix();
        epochs.TruncateFromStart(offsets.Start);
        Publish();
        return true;
    }

    /// <summary>Notes that a leader of <paramref name="epoch"/> begins at the log end. Called when a replica becomes leader; no file is written until it appends.</summary>
    public void AssignEpoch(LeaderEpoch epoch)
    {
        epochs.Begin(epoch, offsets.End);
        Publish();
    }

    /// <summary>Appends as the leader: checks producer sequences, gives the batches their offsets and the leader epoch in place, and writes them
    /// with one positional write. The new view is published before this returns; it does not wait for the disk.</summary>
    /// <param name="batches">Whole validated batches (see Records' validator), one or more. Patched in place, not kept.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    public AppendResult Append(Memory<byte> batches, LeaderEpoch epoch, long nowMs)
    {
        var request = new AppendRequest(batches);
        var result = default(AppendResult);
        Append(new ReadOnlySpan<AppendRequest>(in request), new Span<AppendResult>(ref result), epoch, nowMs);
        return result;
    }

    /// <summary>Several appends at once: each is judged by itself, and those that are accepted are written with one gathered write. A request
    /// that repeats or follows another one of the same call is recognised.</summary>
    public void Append(ReadOnlySpan<AppendRequest> requests, Span<AppendResult> results, LeaderEpoch epoch, long nowMs)
    {
        results = results[..requests.Length];
        if (Refuses(requests is [var only] ? only.Batches.Span : [], out var status))
        {
            results.Fill(AppendResult.Refused(status));
            return;
        }

        leader ??= new LeaderAppender(offsets, Rolling, epochs, producers, new StagedBatches(state, segments, offsets, producers));
        leader.Append(requests, results, epoch, config, nowMs);
        PublishAppend(nowMs);
    }

    /// <summary>Appends as a follower: the batches come from the leader and keep their offsets and epochs. Offsets below the log end are refused, unless the log
    /// is empty and its start lies within the first batch, where a deletion of records left it; gaps are as compaction leaves them.</summary>
    public AppendResult AppendAsFollower(ReadOnlyMemory<byte> batches, long nowMs)
    {
        one ??= new ReadOnlyMemory<byte>[1];
        one[0] = batches;
        var result = AppendAsFollower(one, nowMs);
        one[0] = default;
        return result;
    }

    /// <summary>Several pieces that follow each other, written with one gathered write where they fit into one segment. Pieces before one that is
    /// refused are in the log.</summary>
    /// <returns>From the first offset of the first piece to the last of the last; or why the first one that failed did.</returns>
    public AppendResult AppendAsFollower(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long nowMs)
    {
        if (Refuses(pieces is [var only] ? only.Span : [], out var status))
        {
            return AppendResult.Refused(status);
        }

        follower ??= new FollowerAppender(segments, offsets, Rolling, epochs, new StagedBatches(state, segments, offsets, producers), flusher);
        var result = follower.Append(pieces, config, nowMs);
        PublishAppend(nowMs);
        return result;
    }

    /// <summary>Closes the active segment and begins a new one at the log end; nothing happens when the active segment is empty.</summary>
    public void Roll()
    {
        if (Rolling.Roll())
        {
            Publish();
        }
    }

    /// <summary>Removes the records from <paramref name="offset"/> on (a follower that diverged from its leader). Batches are whole: one that holds the
    /// offset goes too. Below the first segment the whole log is emptied.</summary>
    /// <returns>The new log end.</returns>
    public Offset TruncateTo(Offset offset)
    {
        if (offset < segments.BaseOffset)
        {
            // The producer state within the remote part is unknown, and a higher log start would give that part up.
            TruncateFullyAndStartAt(Offset.Min(offset, offsets.Start));
            return offsets.End;
        }

        // Up to the new view: with the old one a flush would count what is written next as flushed.
        lock (flusher.Gate)
        {
            var isCut = offset < offsets.End;
            if (isCut)
            {
                flusher.ForgetCommits();
                state.Guard(() => segments.TruncateTo(offset, config.IndexIntervalBytes));
                flusher.MoveBackTo(offsets.End);
                compaction.MoveBackTo(offsets.End);
                Damage.Forget(segments.Active.Log, segments.Active.Size, long.MaxValue);
            }

            // Also an epoch whose leader wrote nothing goes: what is written next may be of an older one.
            epochs.TruncateFromEnd(offsets.End);
            if (isCut)
            {
                state.Guard(producers.OnTruncated);
            }

            Publish();
            return offsets.End;
        }
    }

    /// <summary>Empties the log; the next record gets <paramref name="offset"/>. A follower whose log ends below its leader's start.</summary>
    public void TruncateFullyAndStartAt(Offset offset)
    {
        lock (flusher.Gate)
        {
            flusher.ForgetCommits();
            state.Guard(() =>
            {
                segments.RemoveAll();
                producers.Clear();
                segments.StartAt(offset);
            });
            compaction.MoveBackTo(Offset.Zero);
            flusher.StartAt(offset);
            epochs.CutTo(LeaderEpochCache.Empty);
            Publish();
        }
    }

    /// <summary>Rolls the active segment when its time is over, and deletes old segments by retention.ms, retention.bytes and the log start offset.
    /// Whole segments only, oldest first, and never what the high watermark has not passed. On a full disk, where no segment can be begun, the active
    /// one stays and the others go. Call it every few minutes.</summary>
    public RetentionResult ApplyRetention(long nowMs) => ApplyRetention(config, nowMs);

    /// <summary>Applies retention with other limits than the topic's.</summary>
    internal RetentionResult ApplyRetention(LogConfig limits, long nowMs)
    {
        ExpireProducers(nowMs);
        try
        {
            var result = Retention.Apply(limits, nowMs);
            _ = LocalRepair.RebuildIndexes();
            return result;
        }
        finally
        {
            if (segments.All != View.Content.Segments)
            {
                Publish();
            }
            else if (!closed)
            {
                Manifest.Refresh();
            }
        }
    }

    /// <summary>Forgets producers that were silent for producer.id.expiration.ms.</summary>
    public void ExpireProducers(long nowMs)
    {
        producers.Table.RemoveExpired(nowMs, config.ProducerIdExpirationMs);
        producers.Admissions.RemoveExpired(nowMs, config.ProducerIdExpirationMs);
    }

    /// <inheritdoc cref="ProducerState.ForgetBelow"/>
    internal void ForgetProducersBelow(Offset offset) => state.Guard(() => producers.ForgetBelow(offset));

    /// <summary>All producers that the log remembers.</summary>
    public IReadOnlyList<KnownProducer> DescribeProducers() => [.. producers.Table.Entries.Select(static producer => new KnownProducer(
        producer.Key, producer.Value.Epoch, producer.Value.LastSequence, producer.Value.LastTimestamp, producer.Value.CoordinatorEpoch, producer.Value.TransactionFirstOffset))];

    /// <summary>Whether the log knows the producer of the first batch, and lacks nothing that was sent before it.</summary>
    public bool IsNextOfItsProducer(ReadOnlySpan<byte> batches) =>
        BatchHeader.TryRead(batches, out var header) && producers.Table.Find(header.ProducerId)?.Epoch == header.ProducerEpoch && producers.Table.Check(header, out _) != AppendStatus.OutOfOrderSequence;

    /// <summary>Returns the offset of a recent batch with the same producer, epoch and sequences; null if there is none.</summary>
    internal Offset? FindDuplicate(ReadOnlySpan<byte> batch) =>
        BatchHeader.TryRead(batch, out var header) ? producers.Table.Find(header.ProducerId)?.FindDuplicate(header)?.FirstOffset : null;

    /// <summary>Whether the producer has a transaction open here in this epoch. Any thread.</summary>
    public bool HasTransaction(ProducerId producer, ProducerEpoch epoch) => producers.Table.HasTransaction(producer, epoch);

    /// <summary>The open transaction at which readers of committed records stand still; null when there is none. Any thread.</summary>
    public OpenTransaction? FindBlockingTransaction() =>
        producers.Table.FindOldestTransaction() is { } oldest && oldest.FirstOffset <= View.LastStableOffset ? oldest : null;

    /// <summary>A transaction is about to reach the log (KIP-890): its records are taken after <see cref="AdmitTransaction"/> alone, which is for who has heard of its coordinator that it will have an end.</summary>
    /// <param name="number">For that call; 0 when the transaction is open already.</param>
    /// <returns>Appended, or why its records would be refused all the same.</returns>
    public AppendStatus AnnounceTransaction(in NewTransaction transaction, long nowMs, out long number) =>
        producers.Announce(transaction, nowMs, out number);

    /// <summary>Takes the records of a transaction that was announced, unless one of the producer has ended since.</summary>
    public void AdmitTransaction(ProducerId producer, ProducerEpoch epoch, long number) => producers.Admissions.Admit(producer, epoch, number);

    /// <summary>Makes everything that the current view shows survive a power failure. Any thread.
    /// An error takes the directory offline and is not tried again: after a failed fsync nobody knows what the disk has.</summary>
    /// <returns>The new recovery point.</returns>
    public Offset Flush() => flusher.Flush();

    LogTail? ICommittable.FindTail() => flusher.FindTail();

    void ICommittable.NoteCommitted(in LogTail tail) => flusher.NoteCommitted(tail);

    internal LogFlusher Flusher => flusher;

    /// <summary>Whether a background flush is due by flush.ms or flush.messages. Any thread.</summary>
    public bool IsFlushDue(long nowMs) => flusher.IsDue(Config, nowMs);

    /// <summary>What a compaction would have to do now. Any thread; reads at most one batch header of each dirty segment.</summary>
    public CompactionEstimate EstimateCompaction(long nowMs) => compaction.Estimate(Config, nowMs);

    /// <summary>Whether the log should be compacted now: by its cleanup policy, min.cleanable.dirty.ratio and max.compaction.lag.ms. Any thread.</summary>
    public bool WantsCompaction(long nowMs, out CompactionEstimate estimate) => compaction.IsWanted(Config, nowMs, out estimate);

    /// <summary>Begins a compaction; null when there is nothing to compact or one is under way. <see cref="CompactionJob.Run"/> may then go on any
    /// thread, and the writer ends it with <see cref="CompleteCompaction"/> or <see cref="AbandonCompaction"/>.</summary>
    public CompactionJob? TryBeginCompaction(CompactionLimits limits, long nowMs) => closed ? null : compaction.TryBegin(this, limits, nowMs);

    /// <summary>Puts the compacted segments into the place of those that they were made from. Null when the log has changed in a way that does not
    /// allow it (retention, truncation): the next compaction starts anew.</summary>
    public CompactionResult? CompleteCompaction(CompactionJob job)
    {
        if (closed)
        {
            compaction.Abandon(job, problem: null);
            return null;
        }

        if (!compaction.TryComplete(job))
        {
            return null;
        }

        Publish();
        return job.Result;
    }

    /// <summary>Ends a compaction that failed or was cancelled.</summary>
    /// <param name="problem">Why the log is not to be compacted again; null to try again later.</param>
    public void AbandonCompaction(CompactionJob job, string? problem) => compaction.Abandon(job, problem);

    internal Segment NewCompactedSegment(Offset baseOffset) => compaction.NewSegment(baseOffset);

    /// <summary>Known damage that another replica's bytes could be put in the place of. Damage whose neighbours cannot be read is left out. Any thread.
    /// Throws <see cref="IOException"/> when a file cannot be read.</summary>
    public IReadOnlyList<DamagedSpan> FindDamage() => Damage.IsEmpty ? [] : new DamageSearch(View.Content, Damage).Run();

    /// <summary>Puts another replica's bytes in the place of damaged ones, durably, if they are what was there: whole batches of the span's offsets and
    /// leader epochs, of the same length, with right checksums, where the indexes say that batches begin. Only the log's writer.</summary>
    /// <returns>Why nothing was changed, or the damage could not be removed; null when the span is whole and is served again.</returns>
    public string? TryRepair(DamagedSpan span, ReadOnlyMemory<byte> batches) => new SpanRepair(state, View.Content, Damage, span).TryRun(batches);

    /// <summary>The batches of the offsets [<paramref name="from"/>, <paramref name="until"/>) for another replica's repair: checked, so that damage does not
    /// spread. Any thread. Throws <see cref="IOException"/>.</summary>
    /// <returns>Empty when one of them is damaged here too, is not here, or they have more than <paramref name="maxBytes"/>.</returns>
    public byte[] ReadWhole(Offset from, Offset until, int maxBytes) => WholeBatches.Read(View, from, until, maxBytes);

    /// <summary>Writes what only memory holds (indexes, producers), makes the log survive a power failure, and closes the files. The log can
    /// still be read, and must not be written.</summary>
    public void Close()
    {
        PrepareClose();
        FinishClose();
    }

    /// <summary>The first half of <see cref="Close"/>: afterwards the files hold everything, synced or not.</summary>
    internal void PrepareClose()
    {
        if (closed || state.IsOffline)
        {
            return;
        }

        closed = true;
        state.Guard(() =>
        {
            segments.Active.CompleteIndexes();
            Publish();
            try
            {
                producers.WriteSnapshot(offsets.End);
            }
            catch (DiskFullException)
            {
                // The log must still be flushed. The next start rebuilds the producers from the batches.
            }
        });
    }

    /// <summary>Notes that the whole file system was synced after this log was <see cref="PrepareClose">prepared</see>.</summary>
    internal void NoteSynced() => flusher.NoteSynced();

    /// <summary>The second half: syncs what still has to be, and closes the files.</summary>
    internal void FinishClose()
    {
        closed = true;
        if (!state.IsOffline)
        {
            Flush();
            Manifest.Refresh();
            CloseFiles();
        }
    }

    /// <summary>Deletes the log: its directory gets another name at once and disappears after file.delete.delay.ms. Readers that hold slices
    /// are not disturbed.</summary>
    public void Delete()
    {
        if (!flusher.HasStopped)
        {
            closed = true;
            producers.Table.Memory = null;
            published.IsDeleted = true;
            Placement.Delete(config.FileDeleteDelayMs);
            Publish();
        }
    }

    /// <summary>Keeps the log's files, under a name that shows that no broker uses them: the metadata knows no such replica here.</summary>
    public void MarkStray()
    {
        if (!flusher.HasStopped)
        {
            closed = true;
            producers.Table.Memory = null;
            Placement.MarkStray();
            Publish();
        }
    }

    /// <summary>Remembers the producers that the other log remembers, which has the same records; also those whose records are gone.</summary>
    internal void TakeProducersOf(PartitionLog other)
    {
        state.Guard(() => producers.TakeOver(other.producers));
        Publish();
    }

    /// <summary>Gives the partition's directory its usual name: a moved replica takes the place of the one that it was copied from.</summary>
    internal void TakeUsualName()
    {
        Placement.TakeUsualName();
        segments.Manifest.IsKept = true;
    }

    /// <summary>Writes nothing any more: the files belong to the next one who opens them.</summary>
    /// <returns>What a checkpoint of the log would say now.</returns>
    internal OpenState Leave()
    {
        lock (flusher.Gate)
        {
            closed = true;
            flusher.Stop();
        }
        CloseFiles();
        return new OpenState(
            WasCleanShutdown: false, RecoveryPoint, View.LogStartOffset, View.HighWatermark, FirstDirtyOffset: FirstDirtyOffset)
        {
            IsChecked = segments.Manifest.IsKept,
            WasLastUsedByThisRelease = true,
        };
    }

    private ManifestWriter Manifest => new(this, segments, offsets, epochs, flusher);

    private SegmentRolling Rolling => new(state, new TopicIdPartition(TopicId, Partition.Partition), segments, offsets, producers);

    internal LogPlacement Placement => new(state, directory, Partition, segments, flusher);

    private void CloseFiles()
    {
        producers.Table.Memory = null;
        foreach (var file in View.Content.Segments.SelectMany(segment => segment.Files))
        {
            file.Close();
        }
    }

    /// <summary>Returns whether batches may be appended although there is no space for others. Any thread may call it.</summary>
    internal bool AdmitsAsDeletion(ReadOnlySpan<byte> batches) => !batches.IsEmpty && config.HasDeletions?.Invoke(Partition.Topic) == true
        && LazyInitializer.EnsureInitialized(ref deletions, static () => new()).TryTake(batches);

    /// <param name="single">The batches of a write with one request; empty for several, which their senders retry.</param>
    private bool Refuses(ReadOnlySpan<byte> single, out AppendStatus status)
    {
        status = state.IsOffline || closed ? AppendStatus.StorageError : AppendStatus.DiskFull;
        deletions?.Renew(state.IsFull ? [] : single);
        return status == AppendStatus.StorageError || (state.IsFull && !config.UsesReserve && !AdmitsAsDeletion(single));
    }

    private void PublishAppend(long nowMs)
    {
        Publish();
        flusher.OnAppended(nowMs, config);
    }

    internal void Publish()
    {
        var hasOtherSegments = segments.Manifest.IsKept && segments.All != View.Content.Segments;
        published.Publish(segments.ContentWith(epochs.Cache), offsets, producers.Table.FirstUnstableOffset);
        segments.DeleteRemoved(config.FileDeleteDelayMs);
        if (hasOtherSegments)
        {
            Manifest.WriteIfDue();
        }

        if (segments.TakeClosed())
        {
            // A closed segment is flushed soon in every mode: it bounds what a recovery has to read.
            state.RequestFlush?.Invoke(this);
        }
    }
}
