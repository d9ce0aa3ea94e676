using System.Diagnostics;
using ActorBroker.Model;
using ActorBroker.Platform;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>
/// Makes the newest bytes of many logs of a directory durable with one sync: it copies them into a file of its own, from which a start after a power
/// failure puts them back (<see cref="CommitReplay"/>). When that file is full the other one is used, and the segments are synced in the background.
/// Where neither has room, logs sync their own files. See docs/decisions/0021-one-sync-for-many-logs.md. Any thread.
/// </summary>
internal sealed class CommitLog : IDisposable
{
    /// <summary>More bytes of one log take less time to sync where they are than to write twice.</summary>
    private const int MaxTailBytes = 256 * 1024;

    private const int MaxBlockBytes = 2 * 1024 * 1024;

    /// <summary>After so many logs were forgotten one by one, as when a topic is deleted, the rest is retired together.</summary>
    private const int ManyForgotten = 64;

    private readonly CountedLock gate = new();
    private readonly DirectoryState state;
    private readonly CommitBlock block = new();
    private readonly List<(ICommittable Log, LogTail Tail)> staged = [];
    private readonly List<LogTail> committed = [];
    private readonly int maxBlockBytes;
    private CommitFile current;
    private CommitFile other;

    /// <summary>Of <see cref="other"/>, which is not changed meanwhile. Its failure takes the directory offline.</summary>
    private Task retiring = Task.CompletedTask;

    private long generation = CommitGuard.FirstGeneration;
    private int forgotten;

    /// <param name="maxBytes">Of both files together; with less than a few blocks nothing is written.</param>
    public CommitLog(DirectoryState state, int maxBytes)
    {
        this.state = state;
        var fileBytes = maxBytes / 2 / CommitBlock.Alignment * CommitBlock.Alignment;
        maxBlockBytes = Math.Min(MaxBlockBytes, fileBytes / 2);
        (current, other) = (new CommitFile(state, 0, fileBytes), new CommitFile(state, 1, fileBytes));
        current.Begin(generation);
    }

    /// <summary>Whether a log with such a tail is for the commit log.</summary>
    public bool Takes(in LogTail? tail) => tail?.Length <= Math.Min(MaxTailBytes, (maxBlockBytes / 2) - CommitBlock.MaxEntryOverhead);

    /// <summary>Commits the first ones of the logs, as many as one block holds. An error takes the directory offline.</summary>
    /// <param name="left">Gets those of them that have to sync their own files.</param>
    /// <returns>How many were looked at.</returns>
    /// <exception cref="DirectoryOfflineException">It failed, now or earlier.</exception>
    public int Commit(ReadOnlySpan<ICommittable> logs, HashSet<ICommittable> left)
    {
        using (gate.Enter())
        {
            try
            {
                committed.Clear();
                ThrowIfOffline();
                var count = Stage(logs, left);
                var isWritten = block.IsEmpty || TryWrite();
                foreach (var (log, tail) in staged)
                {
                    if (isWritten)
                    {
                        current.Segments[tail.Directory] = tail.File;
                        committed.Add(tail);
                        log.NoteCommitted(tail);
                    }
                    else
                    {
                        left.Add(log);
                    }
                }

                return count;
            }
            catch (IOException e) when (e is not DirectoryOfflineException)
            {
                throw Fail(e);
            }
            finally
            {
                staged.Clear();
            }
        }
    }

    /// <summary>Starts the write-back for the last <see cref="Commit"/>. Call it after the acknowledgements, which need not wait.</summary>
    public void BeginWriteBack()
    {
        using (gate.Enter())
        {
            foreach (var tail in committed)
            {
                // A forgotten log is synced already, and its files may be about to move.
                if (current.Segments.ContainsKey(tail.Directory))
                {
                    SegmentSync.WriteBack(tail);
                }
            }

            committed.Clear();
        }
    }

    /// <summary>
    /// Syncs what a log has here, and sees to it that none of it is replayed: its segments are about to be cut, replaced or taken away.
    /// The log must offer no tail until that is done.
    /// </summary>
    /// <exception cref="DirectoryOfflineException">It failed, now or earlier.</exception>
    public void Forget(PartitionDirectory directory)
    {
        using (gate.Enter())
        {
            if (!current.Segments.TryGetValue(directory, out var newest) && (retiring.IsCompleted || !other.Segments.TryGetValue(directory, out newest)))
            {
                return;
            }

            try
            {
                ThrowIfOffline();
                newest.Sync();
                block.Clear();
                block.Add(Path.GetFileName(directory.Path.AsSpan()), Offset.Zero, 0, 0);
                if (!TryWrite())
                {
                    RetireAll();
                }

                current.Segments.Remove(directory);
                if (++forgotten >= ManyForgotten)
                {
                    TrySwitch();
                }
            }
            catch (IOException e) when (e is not DirectoryOfflineException)
            {
                throw Fail(e);
            }
        }
    }

    /// <summary>Leaves the directory as Kafka would: all bytes are in the segments, and there are no commit files. Throws <see cref="IOException"/>.</summary>
    public void Close()
    {
        using (gate.Enter())
        {
            RetireAll();
            current.Delete();
            other.Delete();
            CommitGuard.Delete(state);
        }
    }

    /// <summary>Lets the files go as a crash would.</summary>
    public void Dispose()
    {
        using (gate.Enter())
        {
            retiring.Wait();
            current.Dispose();
            other.Dispose();
        }
    }

    private int Stage(ReadOnlySpan<ICommittable> logs, HashSet<ICommittable> left)
    {
        block.Clear();
        for (var i = 0; i < logs.Length; i++)
        {
            if (logs[i].FindTail() is not { } tail || !Takes(tail))
            {
                left.Add(logs[i]);
            }
            else if (!block.IsEmpty && block.Size + CommitBlock.MaxEntryOverhead + tail.Length > maxBlockBytes)
            {
                return i;
            }
            else if (tail.Length > 0)
            {
                Copy(tail);
                staged.Add((logs[i], tail));
            }
        }

        return logs.Length;
    }

    private void Copy(in LogTail tail)
    {
        var room = block.Add(Path.GetFileName(tail.Directory.Path.AsSpan()), tail.Segment, tail.Position, tail.Length);
        if (tail.File.Read(room, tail.Position) < tail.Length)
        {
            throw new IOException($"{tail.File.Path} is shorter than what was written to it");
        }
    }

    private bool TryWrite()
    {
        if (!current.TryMakeRoom(block.Size) && !(TrySwitch() && current.TryMakeRoom(block.Size)))
        {
            return false;
        }

        var began = Stopwatch.GetTimestamp();
        if (!current.TryWrite(block))
        {
            return false;
        }

        state.FlushTimes.AddSince(began);
        return true;
    }

    private bool TrySwitch()
    {
        if (!retiring.IsCompleted || current.IsEmpty)
        {
            return false;
        }

        ThrowIfOffline();
        (current, other, forgotten) = (other, current, 0);
        current.Begin(++generation);
        retiring = Task.Factory.StartNew(Retire, other, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return true;
    }

    private void Retire(object? file)
    {
        try
        {
            ((CommitFile)file!).Retire();
        }
        catch (IOException e)
        {
            state.MarkOffline(e);
        }
    }

    /// <summary>The older file first: the newer one may say that some of its entries do not count.</summary>
    private void RetireAll()
    {
        retiring.Wait();
        ThrowIfOffline();
        current.Retire();
        current.Begin(++generation);
    }

    private void ThrowIfOffline()
    {
        if (state.IsOffline)
        {
            throw new DirectoryOfflineException(state.Path, state.Failure);
        }
    }

    private DirectoryOfflineException Fail(IOException error)
    {
        state.MarkOffline(error);
        return new DirectoryOfflineException(state.Path, error);
    }
}
