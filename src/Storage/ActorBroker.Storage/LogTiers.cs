using ActorBroker.Model;
using ActorBroker.Storage.Appending;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage;

/// <summary>Moves the boundary between the remote and the local part of a log. Used by the log's writer.</summary>
internal sealed class LogTiers(
    PartitionLog log, LogSegments segments, LogBounds offsets, EpochHistory epochs, ProducerState producers, LogFlusher flusher)
{
    /// <inheritdoc cref="LogRetention.ApplyLocal"/>
    public void ApplyLocalRetention(LocalRetention limits, long nowMs)
    {
        try
        {
            log.Retention.ApplyLocal(limits, nowMs);
        }
        finally
        {
            log.Publish();
        }
    }

    /// <summary>Returns what another log needs to start at the view's local start offset. Thread-safe.</summary>
    public RemotePrefix ReadPrefix(LogView view)
    {
        var start = view.LocalStartOffset;
        return new(view.LogStartOffset, start, view.LeaderEpochs.TruncateFromEnd(start), producers.TryReadSnapshot(start) ?? []);
    }

    /// <summary>Durably replaces the log with the prefix. After a failure, the log may be empty at the prefix's log start.</summary>
    public void RestartAfter(RemotePrefix prefix)
    {
        // The old segments must be gone for certain before the prefix exists, or recovery would join the two.
        log.TruncateFullyAndStartAt(prefix.LogStart);
        log.Flush();
        if (prefix.LocalStart == prefix.LogStart)
        {
            return;
        }

        lock (flusher.Gate)
        {
            log.Directory.Guard(() => StartAfter(prefix));
            flusher.StartAt(prefix.LocalStart);
            epochs.CutTo(prefix.Epochs);
            log.Publish();
        }

        log.Flush();
    }

    private void StartAfter(RemotePrefix prefix)
    {
        segments.Prefix.Write(prefix);
        try
        {
            segments.BeginInstead(prefix.LocalStart);
        }
        catch (DiskFullException)
        {
            segments.Prefix.Delete();
            throw;
        }

        offsets.Load(prefix.LogStart, prefix.LocalStart, prefix.LocalStart);
        producers.Reload();
        try
        {
            // The producers must outlive the prefix, which expires with the remote segments.
            producers.WriteSnapshot(prefix.LocalStart);
        }
        catch (DiskFullException)
        {
            // The next roll writes a snapshot.
        }
    }
}
