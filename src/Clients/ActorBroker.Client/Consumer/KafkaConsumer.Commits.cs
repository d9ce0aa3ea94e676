using System.Runtime.CompilerServices;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

public sealed partial class KafkaConsumer
{
    private readonly SemaphoreSlim commitOrder = new(1, 1);

    /// <summary>A box, so that a task which a listener starts does not count as the listener after that has returned.</summary>
    private readonly AsyncLocal<StrongBox<bool>?> isInListener = new();

    /// <summary>
    /// Commits the positions of all assigned partitions. The last consumed record is considered processed. Without
    /// <see cref="ConsumerOptions.EnableAutoOffsetStore"/>, it commits the stored offsets instead.
    /// </summary>
    /// <remarks>A call from an <see cref="IRebalanceListener"/> omits a record that the application is still processing.</remarks>
    /// <exception cref="KafkaException">
    /// The commit was rejected, or the consumer has lost a partition with uncommitted records since the last commit.
    /// </exception>
    public async Task CommitAsync(CancellationToken cancellation = default)
    {
        _ = Session;
        if (isInListener.Value?.Value == true)
        {
            await CommitPositionsAsync(null, cancellation).ConfigureAwait(false);
            return;
        }

        states.FinishInHand();
        await CommitPositionsAsync(null, cancellation).ConfigureAwait(false);
        states.WithHandover(static handover =>
        {
            handover.ReleaseIfUnused();
            if (handover.TakeLoss() is { } error)
            {
                throw error;
            }
        });
    }

    /// <summary>Commits the given offsets. Each is the offset of the next record to read.</summary>
    /// <exception cref="KafkaException">
    /// The commit was rejected, for example because the group rebalanced during the call. If only some of the partitions
    /// were revoked or lost, the others are committed.
    /// </exception>
    public async Task CommitAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation = default)
    {
        KafkaException? tooLate = null;
        await CommitInEpochAsync(() => offsets.Where(IsInTime).ToDictionary(), finishes: true, cancellation).ConfigureAwait(false);
        if (tooLate is not null)
        {
            throw tooLate;
        }

        bool IsInTime(KeyValuePair<TopicPartition, OffsetAndMetadata> offset)
        {
            var error = states.CheckCommit(offset.Key, offset.Value.Offset, IsMember);
            tooLate ??= error;
            return error is null;
        }
    }

    /// <summary>Marks a record and all earlier ones of its partition as processed, so that the next commit includes them.</summary>
    /// <exception cref="InvalidOperationException"><see cref="ConsumerOptions.EnableAutoOffsetStore"/> is true.</exception>
    /// <exception cref="KafkaException">The partition is no longer assigned, so the record is delivered again.</exception>
    public void StoreOffset(ConsumeResult record)
    {
        if (options.EnableAutoOffsetStore)
        {
            throw new InvalidOperationException("StoreOffset requires enable.auto.offset.store=false.");
        }

        if (states.CheckCommit(record.Partition, record.Offset + 1, IsMember) is { } tooLate)
        {
            throw tooLate;
        }

        states.With(record.Partition, state =>
        {
            state.Store(new(record.Offset + 1, record.LeaderEpoch));
            return true;
        });
    }

    private async Task NotifyAsync(Func<IRebalanceListener, Task> call)
    {
        if (listener is not { } current)
        {
            return;
        }

        var scope = isInListener.Value = new(true);
        try
        {
            await call(current).ConfigureAwait(false);
        }
        finally
        {
            scope.Value = false;
        }
    }

    /// <summary>Runs one commit at a time, so that a retry cannot overwrite newer positions.</summary>
    private async Task CommitPositionsAsync(IReadOnlyCollection<TopicPartition>? only, CancellationToken cancellation)
    {
        await commitOrder.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await CommitInEpochAsync(() => states.Uncommitted(only), finishes: !states.FinishesOnConsume, cancellation).ConfigureAwait(false);
        }
        finally
        {
            commitOrder.Release();
        }
    }

    /// <summary>Reads the member's identity before it selects the offsets, so that the coordinator fences a partition that moves.</summary>
    private async Task CommitInEpochAsync(
        Func<Dictionary<TopicPartition, OffsetAndMetadata>> select, bool finishes, CancellationToken cancellation)
    {
        while (true)
        {
            var member = Session.Identity;
            try
            {
                await CommitAsync(member, select(), finishes, cancellation).ConfigureAwait(false);
                return;
            }
            catch (KafkaException error) when (error.Error == ErrorCode.StaleMemberEpoch && Session.Identity is { Generation: >= 0 } now
                && now != member)
            {
                // The member has moved to a new epoch, with the partitions that it still owns.
            }
        }
    }

    /// <param name="member">The same for all attempts, because other members may commit after a rebalance.</param>
    private async Task CommitAsync(
        GroupIdentity member, Dictionary<TopicPartition, OffsetAndMetadata> offsets, bool finishes, CancellationToken cancellation)
    {
        if (offsets.Count == 0)
        {
            return;
        }

        var results = await AtCoordinatorAsync(
            (connection, token) => GroupOffsets.CommitAsync(connection, options.GroupId!, member, offsets, token), cancellation)
            .ConfigureAwait(false);
        foreach (var result in results.OrderBy(static result => result.Error != ErrorCode.None))
        {
            KafkaException.ThrowIf(result.Error, $"failed to commit {result.Item}");
            states.MarkCommitted(result.Item, offsets[result.Item], finishes);
        }
    }

    /// <summary>Makes an automatic commit. The application receives an error that later commits would meet too.</summary>
    private async Task TryCommitAsync(IReadOnlyCollection<TopicPartition>? only, CancellationToken cancellation)
    {
        try
        {
            await CommitPositionsAsync(only, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error)
        {
            ClientTrace.CommitFailed(options.Log, options.GroupId, error.Message);
            if (error.Error is ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidGroupId
                or ErrorCode.FencedInstanceId or ErrorCode.InvalidCommitOffsetSize or ErrorCode.OffsetMetadataTooLarge)
            {
                Fail(error);
            }
        }
        catch (OperationCanceledException) when (!Stopping.IsCancellationRequested)
        {
            ClientTrace.CommitFailed(options.Log, options.GroupId, "the commit was cancelled or timed out");
        }
    }
}
