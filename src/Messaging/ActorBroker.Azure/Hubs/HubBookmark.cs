using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Services.Runtime.Logs;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Azure.Hubs;

/// <summary>Stores how far a consumer group has read a partition. This class is thread-safe.</summary>
/// <remarks>A returning reader sends only an offset. The bookmark supplies the leader epoch that validates it.</remarks>
internal sealed class HubBookmark(Hub hub, TopicPartition partition, string consumerGroup)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>A cluster that cannot store offsets, for example because its disks are full, must still be readable.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly ServiceContext context = hub.User.Context;
    private readonly string group = hub.User.Context.Options.Queues.HubGroupPrefix + consumerGroup;
    private readonly HubOrigin origin = new(hub, consumerGroup);
    private readonly Lock gate = new();
    private readonly ChangeSignal changed = new();
    private LogPosition? latest;
    private volatile int storedEpoch = int.MinValue;
    private bool isStoring;

    /// <summary>Returns a reader's offset as a position. It has no epoch unless the log has lost events that the group has read.</summary>
    public async Task<LogPosition> LocateAsync(long offset, CancellationToken cancellation)
    {
        var offsets = await context.Self.Admin.ListGroupOffsetsAsync(group, [partition], cancellation: cancellation);
        if (offsets is not [{ Offset: >= 0 } stored])
        {
            // The group has not read this partition, so the offset may be from an earlier topic.
            return new(await origin.FindAsync(cancellation), LogPosition.NoEpoch, offset);
        }

        if (Guid.TryParseExact(stored.Metadata, "N", out var topicId) && topicId != hub.TopicId)
        {
            // The commit was still in flight when the topic was recreated.
            return new(topicId, LogPosition.NoEpoch, offset);
        }

        // The reader can be slightly ahead of the bookmark.
        var position = new LogPosition(hub.TopicId, stored.LeaderEpoch, stored.Offset);
        var valid = await hub.NodeClient.ValidateAsync(partition, position, cancellation);
        return valid.Offset < position.Offset ? position with { Offset = offset } : LogPosition.At(offset);
    }

    /// <summary>Stores a position in the background, also if the link closes meanwhile.</summary>
    /// <returns>A task that completes when the events before it may be delivered: once a position in their epoch is stored.</returns>
    public async Task AdvanceAsync(LogPosition position, CancellationToken cancellation)
    {
        bool isNewEpoch;
        lock (gate)
        {
            if (position != latest && !isStoring)
            {
                isStoring = true;
                _ = Task.Run(StoreAsync, CancellationToken.None);
            }

            isNewEpoch = latest?.LeaderEpoch != position.LeaderEpoch;
            latest = position;
        }

        if (isNewEpoch)
        {
            await changed.UntilAsync(() => storedEpoch == position.LeaderEpoch, cancellation)
                .WaitAsync(MaxWait, context.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task StoreAsync()
    {
        for (var position = TakeNext(null); position is { } next; position = TakeNext(next))
        {
            // After a failure, the older bookmark remains valid.
            var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [partition] = next.ToCommit($"{hub.TopicId:N}") };
            Task commit = context.Self.Admin.AlterGroupOffsetsAsync(group, offsets, context.Stopping);
            await Task.WhenAll(commit, origin.RenewAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            storedEpoch = next.LeaderEpoch;
            changed.Raise();
            await Task.Delay(Interval, context.Time, context.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private LogPosition? TakeNext(LogPosition? stored)
    {
        lock (gate)
        {
            isStoring = latest != stored && !context.Stopping.IsCancellationRequested;
            return isStoring ? latest : null;
        }
    }
}
