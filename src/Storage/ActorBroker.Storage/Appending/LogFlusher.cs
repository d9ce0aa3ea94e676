using System.Diagnostics;
using ActorBroker.Model;
using ActorBroker.Storage.Commits;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;

namespace ActorBroker.Storage.Appending;

/// <summary>Makes a log survive a power failure, and knows how much of it does. Any thread.</summary>
internal sealed class LogFlusher(DirectoryState state, PartitionDirectory directory, PublishedLog published, Offset recoveryPoint)
{
    private long recoveryPoint = recoveryPoint.Value;
    private long firstUnflushedMs = long.MaxValue;
    private long checkpointed = recoveryPoint.Value;
    private long storedRecoveryPoint = Offset.Unknown.Value;
    private FlushedEnd flushed = new(recoveryPoint, null, 0);

    /// <summary>Held while files are synced, replaced or moved, and from a truncation to its view, so that a flush on another thread and the writer exclude each
    /// other.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Everything below is synced in the log's own files, with its indexes: a start need not verify it.</summary>
    public Offset RecoveryPoint => new(Volatile.Read(ref recoveryPoint));

    /// <summary>Gets or sets the recovery point that the checkpoint is known to have; unknown during a write. Any thread.</summary>
    public Offset StoredRecoveryPoint
    {
        get => new(Volatile.Read(ref storedRecoveryPoint));
        set => Volatile.Write(ref storedRecoveryPoint, value.Value);
    }

    /// <summary>The records below survive a power failure, there or in the commit log.</summary>
    public Offset FlushedOffset => Volatile.Read(ref flushed).Offset;

    /// <summary>Milliseconds since 1970 of the first append that no flush has covered; <see cref="long.MaxValue"/> when there is none.</summary>
    public long FirstUnflushedMs => Volatile.Read(ref firstUnflushedMs);

    /// <summary>Whether nothing has to survive any more: the log is deleted, or its files are somebody else's.</summary>
    public bool HasStopped { get; private set; }

    /// <summary>Ends all flushes. Called with the <see cref="Gate"/>.</summary>
    public void Stop()
    {
        HasStopped = true;
        ForgetCommits();
    }

    /// <summary>Bytes of the segments are about to change or go: no copy of them may be replayed. Called with the <see cref="Gate"/>, so that no tail is offered until the flush after the change.</summary>
    public void ForgetCommits()
    {
        Change(0, static (end, _) => end with { File = null });
        state.Probe?.Request();
        state.ForgetCommits?.Invoke(directory);
    }

    /// <inheritdoc cref="ICommittable.FindTail"/>
    public LogTail? FindTail()
    {
        var end = Volatile.Read(ref flushed);
        var content = published.View.Content;
        var active = content.Segments[^1];
        return end.File == active.Log ? new LogTail(directory, active.BaseOffset, active.Log, end.Position, content.ActiveSize - end.Position, content.LogEndOffset) : null;
    }

    /// <inheritdoc cref="ICommittable.NoteCommitted"/>
    public void NoteCommitted(in LogTail tail) => Change(
        tail, static (end, tail) => tail.EndOffset <= end.Offset ? end : new FlushedEnd(tail.EndOffset, end.File == tail.File ? tail.File : null, tail.Position + tail.Length));

    /// <summary>The recovery point, for who writes it into the checkpoint.</summary>
    public Offset TakeCheckpoint()
    {
        while (true)
        {
            // Who moves it back meanwhile has to see that it was taken.
            var taken = RecoveryPoint;
            Interlocked.Exchange(ref checkpointed, Math.Max(checkpointed, taken.Value));
            if (RecoveryPoint >= taken)
            {
                return taken;
            }
        }
    }

    /// <summary>Notes an append that is published: a flush that takes the mark away has seen it.</summary>
    public void OnAppended(long nowMs, LogConfig config)
    {
        state.Probe?.Request();
        if (firstUnflushedMs == long.MaxValue)
        {
            Volatile.Write(ref firstUnflushedMs, nowMs);
        }

        if (config.HasFlushInterval)
        {
            state.Scans.Request(DirectoryScans.IntervalFlushes);
        }
    }

    /// <summary>What was flushed from the offset on is no longer in the log.</summary>
    public void MoveBackTo(Offset offset) => Reset(Offset.Min(RecoveryPoint, offset), Offset.Min(FlushedOffset, offset), offset);

    /// <summary>The log was emptied, and starts at this offset.</summary>
    public void StartAt(Offset offset) => Reset(offset, offset, offset);

    /// <summary>Syncs everything that the published view shows. An error takes the directory offline and is not tried again: after a failed fsync nobody knows
    /// what the disk has.</summary>
    /// <returns>The new recovery point.</returns>
    public Offset Flush()
    {
        lock (Gate)
        {
            if (HasStopped)
            {
                return RecoveryPoint;
            }

            Volatile.Write(ref firstUnflushedMs, long.MaxValue);
            var content = published.View.Content;
            var from = RecoveryPoint;
            if (content.LogEndOffset <= from && !directory.IsUnsynced && !content.Segments[^1].HasUnsyncedIndexes)
            {
                NoteFlushed(content);
                return from;
            }

            if (state.IsOffline)
            {
                throw new DirectoryOfflineException(state.Path, state.Failure);
            }

            state.Probe?.Request();
            var began = Stopwatch.GetTimestamp();
            try
            {
                SyncFiles(content, from);
                SyncTopicId(content, from);
                SyncDirectory();
                state.FlushTimes.AddSince(began);
            }
            catch (IOException e)
            {
                state.MarkOffline(e);
                throw new DirectoryOfflineException(state.Path, e);
            }
            NoteFlushed(content);
            return RecoveryPoint;
        }
    }

    /// <summary>Notes that the whole file system was synced after all was written.</summary>
    public void NoteSynced()
    {
        lock (Gate)
        {
            var content = published.View.Content;
            Volatile.Write(ref firstUnflushedMs, long.MaxValue);
            NoteFlushed(content);
            directory.IsUnsynced = false;
            foreach (var segment in content.Segments)
            {
                segment.NoteSynced();
            }
        }
    }

    /// <summary>Whether a background flush is due by flush.ms or flush.messages.</summary>
    public bool IsDue(LogConfig config, long nowMs)
    {
        if (!config.HasFlushInterval)
        {
            return false;
        }

        var first = FirstUnflushedMs;
        return first != long.MaxValue
            && (nowMs - first >= config.FlushMs || published.View.Content.LogEndOffset - RecoveryPoint >= config.FlushMessages);
    }

    private void NoteFlushed(LogContent content)
    {
        Volatile.Write(ref recoveryPoint, Math.Max(recoveryPoint, content.LogEndOffset.Value));
        Change(content, static (end, content) => content.LogEndOffset < end.Offset ? end : new FlushedEnd(content.LogEndOffset, content.Segments[^1].Log, content.ActiveSize));
        state.Scans.Request(DirectoryScans.RecoveryPoints);
    }

    /// <param name="end">Where the log goes on.</param>
    private void Reset(Offset point, Offset flushedOffset, Offset end)
    {
        Interlocked.Exchange(ref recoveryPoint, point.Value);
        Volatile.Write(ref flushed, new FlushedEnd(flushedOffset, null, 0));
        if (Volatile.Read(ref checkpointed) > end.Value)
        {
            CheckpointAgain();
        }
    }

    /// <summary>With the checkpoint of before, a start would not verify what is written in the place of what was cut.</summary>
    private void CheckpointAgain()
    {
        var before = Interlocked.Exchange(ref checkpointed, 0);
        try
        {
            state.CheckpointRecoveryPoints?.Invoke();
        }
        catch (DiskFullException)
        {
            Volatile.Write(ref checkpointed, before);
        }
        catch (IOException e)
        {
            state.MarkOffline(e);
        }
    }

    private void Change<T>(T by, Func<FlushedEnd, T, FlushedEnd> change)
    {
        FlushedEnd before;
        do
        {
            before = Volatile.Read(ref flushed);
        }
        while (!ReferenceEquals(Interlocked.CompareExchange(ref flushed, change(before, by), before), before));
    }

    private static void SyncFiles(LogContent content, Offset from)
    {
        for (var i = content.Segments.Length - 1; i >= 0; i--)
        {
            var segment = content.Segments[i];
            if (content.EndOf(i) <= from && !segment.HasUnsyncedIndexes)
            {
                continue;
            }

            // A closed segment of a topic that does not sync can be in memory as a whole.
            segment.Log.Sync(pacedBytes: i < content.Segments.Length - 1 ? segment.Size : 0);
            segment.OffsetIndex.Sync();
            segment.TimeIndex.Sync();
            if (segment.Aborted.Count > 0)
            {
                segment.Aborted.File.Sync();
            }
        }
    }

    private void SyncDirectory()
    {
        if (!directory.IsUnsynced)
        {
            return;
        }

        directory.IsUnsynced = false;

        // A start finds the epochs again only of those batches that it verifies.
        if (directory.Combine(LogFileNames.LeaderEpochCheckpoint) is var epochs && state.FileSystem.FileExists(epochs))
        {
            using var file = state.FileSystem.Open(epochs, FileOpenMode.Existing);
            file.Sync();
        }

        state.FileSystem.SyncDirectory(directory.Path);
        state.FileSystem.SyncDirectory(state.Path);
    }

    /// <summary>Syncs partition.metadata with the first records. Without it, they would go to whichever topic has the name.</summary>
    private void SyncTopicId(LogContent content, Offset from)
    {
        if (content.LogEndOffset > from && (directory.HasUnsyncedId || from == Offset.Zero)
            && directory.Combine(LogFileNames.PartitionMetadata) is var path && state.FileSystem.FileExists(path))
        {
            directory.HasUnsyncedId = false;
            using var file = state.FileSystem.Open(path, FileOpenMode.Existing);
            file.Sync();
        }
    }

    /// <summary>Where the records end that survive a power failure.</summary>
    /// <param name="File">The segment that they end in; null when only a flush of the log's own files can move the end.</param>
    private sealed record FlushedEnd(Offset Offset, LogFile? File, int Position);
}
