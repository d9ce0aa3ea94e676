using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage.Reading;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Copying;

/// <summary>
/// Carries out <see cref="CopyRules"/> for one partition in one leader epoch. Retention has a separate loop that never accesses the
/// store, so that a slow upload cannot delay it.
/// </summary>
internal sealed class PartitionCopier(TieringContext context, TopicKey topic, int index, LeaderEpoch epoch)
{
    private readonly LeaderLogReader reader = new(context, new(topic.Id, index), epoch);
    private readonly OrphanSweeper orphans = new(context, topic);

    /// <summary>The upload that may have left objects, until the catalog shows whether they are needed.</summary>
    private SegmentKey? unsettled;
    private OffsetsDocument? writtenOffsets;

    public TopicPartition Name => new(topic.Name, index);

    /// <summary>Gets the number of segments that were due for upload at the last check.</summary>
    public long LagSegments { get; private set; }

    public long LagBytes { get; private set; }

    private long NowMs => context.Clocks.Policy.GetUtcNow().ToUnixTimeMilliseconds();

    private bool IsNeeded => reader.Leader is { } leader && IsTiered(leader, reader.Remote);

    public static bool IsTiered(Partition replica, RemoteLog remote) =>
        (replica.Config is { RemoteStorageEnable: true, IsCompacted: false } && !TopicName.IsInternal(replica.Id.Topic))
        || remote.Started is not null || !remote.Finished.IsEmpty;

    /// <summary>Runs until the leader epoch ends or the partition is no longer tiered.</summary>
    public async Task RunAsync(SemaphoreSlim uploads, SemaphoreSlim cleanups, CancellationToken stopping)
    {
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var copying = RepeatAsync("copy a segment", uploads, () => context.Options.IsEnabled, CopyAsync, leading.Token);
        await RepeatAsync("apply the retention", cleanups, () => IsNeeded, CleanAsync, stopping).ConfigureAwait(false);
        await leading.CancelAsync().ConfigureAwait(false);
        await copying.ConfigureAwait(false);
        (LagSegments, LagBytes) = (0, 0);
        await RepeatAsync("delete an abandoned upload", uploads, () => unsettled is not null && !IsNeeded, SettleAsync, stopping)
            .ConfigureAwait(false);
    }

    /// <param name="step">Returns whether to continue without waiting.</param>
    private async Task RepeatAsync(
        string action, SemaphoreSlim slots, Func<bool> condition, Func<CancellationToken, Task<bool>> step, CancellationToken cancellation)
    {
        var failures = 0;
        while (!cancellation.IsCancellationRequested && condition())
        {
            var delay = TimeSpan.Zero;
            try
            {
                await slots.WaitAsync(cancellation).ConfigureAwait(false);
                try
                {
                    delay = TimeSpan.FromMilliseconds(await step(cancellation).ConfigureAwait(false) ? 0 : context.Options.TaskIntervalMs);
                    failures = 0;
                }
                finally
                {
                    slots.Release();
                }
            }
            catch (Exception error)
            {
                // No failure of one partition may stop the others. The log repeats it ever more rarely.
                delay = context.Backoff(++failures);
                if (!cancellation.IsCancellationRequested && int.IsPow2(failures))
                {
                    CopyTrace.Retrying(context.Log, action, Name, error.Message);
                }
            }

            await Task.Delay(delay, context.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        }
    }

    private async Task<bool> CleanAsync(CancellationToken cancellation)
    {
        if (Read() is not var (log, _) || CopyRules.NextCleanup(log, context.Clocks.ExpiryNowMs) is not { } command
            || reader.Leader is not { } leader)
        {
            return false;
        }

        if (command is ExpireRemoteLog { LogStartOffset: var start })
        {
            var advanced = await leader.AdvanceLogStartAsync(start, epoch)
                .WaitAsync(TimeSpan.FromMilliseconds(context.Options.RequestTimeoutMs), context.Time, cancellation).ConfigureAwait(false);
            if (advanced.Error == ReplicaError.None && await context.TryChangeCatalogAsync(command, cancellation).ConfigureAwait(false))
            {
                CopyTrace.Expired(context.Log, Name, start);
            }
        }
        else if (await context.TryChangeCatalogAsync(command, cancellation).ConfigureAwait(false)
            && command is TruncateRemoteLog { EndOffset: var end } && end < log.Remote.EndOffset)
        {
            CopyTrace.Truncated(context.Log, end, log.Remote.EndOffset - 1, Name);
        }

        return reader.Remote.Revision != log.Remote.Revision;
    }

    private async Task<bool> CopyAsync(CancellationToken cancellation)
    {
        await SettleAsync(cancellation).ConfigureAwait(false);
        await WriteDescriptionAsync(cancellation).ConfigureAwait(false);
        if (Read() is not var (log, view))
        {
            return false;
        }

        if (CopyRules.NextCopy(log, NowMs, Guid.NewGuid()) is not { } segment)
        {
            await orphans.SweepIfDueAsync(log, cancellation).ConfigureAwait(false);
            return false;
        }

        if (segment != log.Remote.Started)
        {
            var start = new StartRemoteCopy(log.Fence, segment, log.StartOffset);
            await context.TryChangeCatalogAsync(start, cancellation).ConfigureAwait(false);
            return reader.Remote.Revision != log.Remote.Revision;
        }

        await UploadAsync(segment, view, cancellation).ConfigureAwait(false);

        // A controller that is unavailable must not cause another upload.
        for (var attempt = 1; reader.Remote is var remote && remote.Started?.Id == segment.Id; attempt++)
        {
            var finish = new FinishRemoteCopy(log.Fence with { Revision = remote.Revision }, segment.Id);
            if (await context.TryChangeCatalogAsync(finish, cancellation).ConfigureAwait(false))
            {
                CopyTrace.Copied(context.Log, segment.BaseOffset, segment.EndOffset - 1, Name, segment.SizeBytes);
            }
            else if (reader.Remote.Revision == remote.Revision)
            {
                await Task.Delay(context.Backoff(attempt), context.Time, cancellation).ConfigureAwait(false);
            }
        }

        return true;
    }

    private async Task UploadAsync(RemoteSegment segment, LogView view, CancellationToken cancellation)
    {
        var local = view.ClosedSegmentAt(segment.BaseOffset);
        var key = new SegmentKey(topic, index, segment.BaseOffset, segment.Id);
        var file = local.Open();
        try
        {
            var source = new SegmentSource
            {
                Size = local.Size,
                Read = (bytes, position) => file.Read(bytes, (int)position),
                NextOffset = segment.EndOffset,
                MaxTimestamp = segment.MaxTimestampMs,
                LeaderEpoch = epoch,
                LogStartOffset = view.LogStartOffset,
                Epochs = [.. local.Epochs],
                Aborted = [.. local.ReadAbortedTransactions()],
            };
            unsettled = key;
            await context.Archive.UploadAsync(key, source, cancellation).ConfigureAwait(false);
        }
        catch (InvalidDataException)
        {
            // All later segments wait for this one, so the repair cannot wait for the scrubber.
            reader.Leader?.ReportDamage(segment.BaseOffset);
            throw;
        }
        finally
        {
            file.Release();
        }
    }

    /// <summary>Updates what a restore needs besides the segments. Nothing is written before the catalog lists the topic.</summary>
    private async Task WriteDescriptionAsync(CancellationToken cancellation)
    {
        var remote = reader.Remote;
        if (remote.Revision == 0 || reader.Leader is null || context.Cluster.Image.FindTopic(topic.Id) is not { } described)
        {
            return;
        }

        await context.Archive.WriteTopicAsync(topic, context.ManifestOf(described), cancellation).ConfigureAwait(false);
        var offsets = new OffsetsDocument(remote.StartOffset.Value, remote.EndOffset.Value);
        if (offsets != writtenOffsets)
        {
            await context.Archive.WriteOffsetsAsync(topic, index, offsets, cancellation).ConfigureAwait(false);
            writtenOffsets = offsets;
        }
    }

    /// <summary>Deletes an upload that was given up. After a long pause of this node, the catalog may no longer list it.</summary>
    private async Task<bool> SettleAsync(CancellationToken cancellation)
    {
        if (unsettled is not { } key || reader.Remote.Started?.Id == key.Id)
        {
            return false;
        }

        if (DeletionSchedule.IsAbandoned(context.Cluster.Image, new(topic.Id, index), key.Id))
        {
            await context.Archive.DeleteAsync(key, cancellation).ConfigureAwait(false);
        }

        unsettled = null;
        return true;
    }

    private (LeaderLog Log, LogView View)? Read()
    {
        var state = reader.Read();
        var due = state is var (log, _) ? CopyRules.DueSegments(log, NowMs) : [];
        (LagSegments, LagBytes) = due.Aggregate((0L, 0L), static (lag, segment) => (lag.Item1 + 1, lag.Item2 + segment.NewBytes));
        return state;
    }
}
