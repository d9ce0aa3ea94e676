using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting;

/// <summary>Commits the checkpoints of partitions, one request at a time so that no commit overtakes a later one.</summary>
/// <param name="owned">The current partitions, guarded by <paramref name="gate"/>.</param>
internal sealed class CheckpointWriter(KafkaConsumer consumer, string group, IEnumerable<OwnedPartition> owned, Lock gate, ILogger log)
{
    /// <summary>With <see cref="RetryDelayMs"/>, this outlasts the change to a new generation or member epoch.</summary>
    private const int MaxAttempts = 30;

    private const int RetryDelayMs = 100;

    private Task previous = Task.CompletedTask;
    private int maxMetadataLength = FinishedOffsets.MaxLength;
    private volatile string? lastError;

    /// <summary>Gets the error of the last commit, or null if it succeeded.</summary>
    public string? LastError => lastError;

    /// <summary>Commits what has changed. A failure that a later commit can repair is only logged.</summary>
    /// <exception cref="KafkaException">Later commits would fail too, for example without a permission.</exception>
    public async Task CommitAsync(CancellationToken cancellation)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task predecessor;
        lock (gate)
        {
            predecessor = previous;
            previous = Task.WhenAll(predecessor, done.Task);
        }

        try
        {
            await predecessor.WaitAsync(cancellation).ConfigureAwait(false);
            await CommitWithRetriesAsync(cancellation).ConfigureAwait(false);
            lastError = null;
        }
        catch (KafkaException error) when (!IsFatal(error))
        {
            lastError = error.Message;
            HostingTrace.NotCommitted(log, error, group);
        }
        finally
        {
            done.SetResult();
        }
    }

    private static bool IsFatal(KafkaException error) => error is KafkaAuthenticationException
        || error.Error is ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidGroupId
            or ErrorCode.FencedInstanceId or ErrorCode.InvalidCommitOffsetSize or ErrorCode.OffsetMetadataTooLarge;

    private static bool IsRebalancing(ErrorCode error) =>
        error is ErrorCode.RebalanceInProgress or ErrorCode.IllegalGeneration or ErrorCode.StaleMemberEpoch;

    private async Task CommitWithRetriesAsync(CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await CommitOnceAsync(cancellation).ConfigureAwait(false);
                return;
            }
            catch (KafkaException error) when (error.Error == ErrorCode.OffsetMetadataTooLarge && maxMetadataLength > 0)
            {
                maxMetadataLength /= 2;
                HostingTrace.MetadataLimited(log, group, maxMetadataLength);
            }
            catch (KafkaException error) when (IsRebalancing(error.Error) && attempt < MaxAttempts)
            {
                await Task.Delay(RetryDelayMs, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task CommitOnceAsync(CancellationToken cancellation)
    {
        List<(OwnedPartition Owner, OffsetAndMetadata Offset)> changes = [];
        lock (gate)
        {
            foreach (var partition in owned)
            {
                if (FindCheckpoint(partition) is { } checkpoint && checkpoint != partition.Committed
                    && checkpoint with { TopicId = Guid.Empty } != partition.Committed)
                {
                    changes.Add((partition, checkpoint));
                }
            }
        }

        if (changes.Count == 0)
        {
            return;
        }

        var offsets = changes.ToDictionary(static change => change.Owner.Partition, static change => change.Offset);
        await consumer.CommitAsync(offsets, cancellation).ConfigureAwait(false);
        lock (gate)
        {
            changes.ForEach(static change => change.Owner.Committed = change.Offset);
        }
    }

    /// <summary>Adds the topic id, and the leader epoch that the tracker lacks after a transaction marker or a reset.</summary>
    private OffsetAndMetadata? FindCheckpoint(OwnedPartition partition)
    {
        var tracked = partition.Offsets.Checkpoint(maxMetadataLength);
        if (tracked is not { } checkpoint || partition.Position?.MoveTo(checkpoint.Offset) is not { } position)
        {
            return tracked;
        }

        var epoch = checkpoint.LeaderEpoch < 0 ? position.LeaderEpoch : checkpoint.LeaderEpoch;
        return consumer.ToOffset(partition.Partition, position with { LeaderEpoch = epoch }, checkpoint.Metadata);
    }
}
