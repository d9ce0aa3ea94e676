using System.Runtime.CompilerServices;
using ActorBroker.Model;

namespace ActorBroker.Client;

public sealed partial class KafkaConsumer
{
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
        if (isInListener.Value?.Value == true)
        {
            await Committer.CommitPositionsAsync(null, cancellation).ConfigureAwait(false);
            return;
        }

        states.FinishInHand();
        await Committer.CommitPositionsAsync(null, cancellation).ConfigureAwait(false);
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
        await Committer.CommitInEpochAsync(() => offsets.Where(IsInTime).ToDictionary(), finishes: true, cancellation)
            .ConfigureAwait(false);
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
}
