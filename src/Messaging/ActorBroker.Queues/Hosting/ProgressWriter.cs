using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>Stores a durable queue's progress as the state of its share group, and frees the log below it.</summary>
internal sealed class ProgressWriter(
    HostServices services, QueueMailbox mailbox, ILeaderLog log, IProgressSource core, QueueProgress progress)
{
    private const int TrimIntervalMs = 5000;

    private List<Action>? waiters;
    private Task<bool>? writing;
    private Task trimming = Task.CompletedTask;
    private long storedStart = core.StartOffset;
    private long nextTrimMs = services.NowMs + TrimIntervalMs;
    private bool isJustWritten;
    private bool isLingering;
    private bool isDue;
    private long writeCount;

    /// <summary>Reads the state, and creates it for a new queue.</summary>
    /// <exception cref="IOException">The state is unavailable.</exception>
    public static async Task<ShareProgressState> LoadAsync(HostServices services, QueueDefinition queue, ILeaderLog log)
    {
        var state = await log.ReadProgressAsync().ConfigureAwait(false);
        if (state is null)
        {
            await RegisterAsync(services, queue.Topic!, log).ConfigureAwait(false);
        }
        else
        {
            if (state.Break is { } truncation)
            {
                QueueTrace.ProgressReset(services.Logger, queue.Name.AsQueue, truncation.To);
            }

            return state;
        }

        return await log.ReadProgressAsync().ConfigureAwait(false) ?? throw new IOException($"share group {queue.Topic} has no state yet");
    }

    /// <summary>
    /// Returns the progress for a new leader. In a former mirror, the other cluster may have delivered any copied
    /// message.
    /// </summary>
    public static QueueProgress Resume(HostServices services, QueueDefinition queue, ILeaderLog log, ShareProgressState stored)
    {
        var end = log.PositionAt(log.EndOffset);
        var checkpoint = stored.Checkpoint is { } bytes ? QueueCheckpoint.Decode(bytes) : null;
        checkpoint = checkpoint?.Below(log.Validate(end with { LeaderEpoch = checkpoint.LeaderEpoch }));
        var progress = new QueueProgress(stored.Ranges, end.Offset, checkpoint) { LeaderEpoch = end.LeaderEpoch };
        FollowVersion(services, progress);
        if (stored.StartOffset >= 0 && log.StartOffset is var start && start > stored.StartOffset)
        {
            QueueTrace.ReaderMoved(services.Logger, queue.Name.AsQueue, LogBreak.Between(new(queue.Topic!, 0), stored.StartOffset, start));
            progress.IsUrgent = true;
        }

        if (services.Context.Node.FindMirror(queue.Topic!)?.SwitchOffsets.GetValueOrDefault(0) is > 0 and var copied)
        {
            progress.AssumeDelivered(Math.Min(copied, log.EndOffset));
        }

        return progress;
    }

    /// <summary>Runs an action in the mailbox once all changes so far are stored.</summary>
    public void WhenStored(Action action) => (waiters ??= []).Add(action);

    /// <summary>Holds deliveries back while another leader may exist, except directly after a write that this one was allowed.</summary>
    public void BeginTurn()
    {
        FollowVersion(services, progress);
        progress.NeedsConfirmation = !isJustWritten && log.MayBeReplaced;
        isJustWritten = false;
    }

    public void EndTurn()
    {
        if (writing is not null)
        {
            return;
        }

        if (!progress.HasChanges)
        {
            (var done, waiters) = (waiters, null);
            done?.ForEach(static action => action());
            return;
        }

        if (progress.IsUrgent || waiters is not null || isDue)
        {
            writing = WriteAsync(core.BeginWrite(), waiters);
            waiters = null;
            isLingering = false;
            isDue = false;
            Volatile.Write(ref writeCount, writeCount + 1);
        }
        else if (!isLingering)
        {
            Linger(writeCount);
        }
    }

    public void Trim(long nowMs)
    {
        if (nowMs >= nextTrimMs && trimming.IsCompleted && Math.Min(storedStart, core.RetainedOffset) is var start
            && start > log.StartOffset && services.TryReserveTrim(log.SizeBytes))
        {
            (trimming, nextTrimMs) = (services.TrimAsync(() => log.TrimAsync(start)), nowMs + TrimIntervalMs);
        }
    }

    /// <summary>Makes a last attempt to store the changes, which succeeds unless the next leader has already read the state.</summary>
    public async Task CloseAsync()
    {
        var last = progress.HasChanges ? core.BeginWrite() : null;

        // A checkpoint is valid only together with the ranges of all earlier writes.
        var isIntact = writing is null || await writing.ConfigureAwait(false);
        if (last is not null && isIntact)
        {
            await log.WriteProgressAsync(last).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static void FollowVersion(HostServices services, QueueProgress progress)
    {
        if (!progress.StoresCheckpoints && services.Context.ServicesVersion >= 1)
        {
            progress.EnableCheckpoints();
        }
    }

    /// <summary>The group's coordinator creates the state, so that it does not do so again when a Kafka consumer joins.</summary>
    private static async Task RegisterAsync(HostServices services, string topic, ILeaderLog log)
    {
        try
        {
            var offsets = new Dictionary<TopicPartition, long> { [new(topic, 0)] = log.StartOffset };
            var results = await services.Context.Self.Admin.ShareGroups.AlterOffsetsAsync(topic, offsets, services.Context.Stopping)
                .ConfigureAwait(false);
            results[0].ThrowIfFailed();
        }
        catch (KafkaException error)
            when (error.Error is ErrorCode.NonEmptyGroup or ErrorCode.GroupIdNotFound or ErrorCode.UnsupportedVersion)
        {
            // The group has members, the name belongs to another type of group, or share groups are disabled.
            await log.ResetProgressAsync(log.StartOffset).ConfigureAwait(false);
        }
        catch (KafkaException error)
        {
            throw new IOException($"failed to create share group {topic}: {error.Message}", error);
        }
    }

    /// <summary>Requests a write after the delay, unless another one starts first.</summary>
    private void Linger(long writesSoFar)
    {
        isLingering = true;
        services.ProgressDelay.Add(() =>
        {
            if (Volatile.Read(ref writeCount) == writesSoFar)
            {
                mailbox.Post(() => isDue |= writeCount == writesSoFar);
            }
        });
    }

    private async Task<bool> WriteAsync(ShareProgressState change, List<Action>? done)
    {
        var write = log.WriteProgressAsync(change);
        await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        mailbox.Post(() =>
        {
            write.GetAwaiter().GetResult();
            progress.EndWrite();
            (writing, storedStart, isJustWritten) = (null, change.StartOffset, true);
            done?.ForEach(static action => action());
        });
        return write.IsCompletedSuccessfully;
    }
}
