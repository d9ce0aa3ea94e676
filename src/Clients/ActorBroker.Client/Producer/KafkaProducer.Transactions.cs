using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>
/// Transactions, for producers with a <see cref="ProducerOptions.TransactionalId"/>: records of several partitions, and offsets of a group, of which consumers that read committed records see all or
/// none. After a failure in a transaction it can only be aborted, and the next one may succeed.
/// </summary>
public sealed partial class KafkaProducer
{
    private ProducerTransactions Transactions => transactions ?? throw new InvalidOperationException("transactions need a TransactionalId");

    /// <summary>Has to be called once, before the first transaction. Aborts what an earlier producer of the same transactional id left open, and fences that producer.</summary>
    /// <exception cref="KafkaException">The coordinator refused, or the cluster's transaction.version is below 2 (<see cref="Protocol.ErrorCode.UnsupportedVersion"/>).</exception>
    public Task InitTransactionsAsync(CancellationToken cancellation = default) => Transactions.InitAsync(cancellation);

    /// <summary>Opens a transaction: what is produced from now on belongs to it.</summary>
    /// <exception cref="InvalidOperationException">One is open already, or <see cref="InitTransactionsAsync"/> was not called.</exception>
    /// <exception cref="KafkaException">Another producer has taken over the transactional id.</exception>
    public void BeginTransaction() => Transactions.Begin();

    /// <summary>Commits offsets of a consumer's group with the open transaction. That consumer must not commit by itself (<see cref="ConsumerOptions.EnableAutoCommit"/>).</summary>
    /// <param name="offsets">Each the offset of the next record to read.</param>
    /// <param name="group">As <see cref="KafkaConsumer.GroupMetadata"/> tells it, so that a consumer that has lost its partitions cannot commit.</param>
    /// <exception cref="KafkaException">The offsets were refused; the transaction can only be aborted.</exception>
    public Task SendOffsetsToTransactionAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group, CancellationToken cancellation = default) =>
        Transactions.SendOffsetsAsync(offsets, group, cancellation);

    /// <summary>Delivers what was produced, and commits it. Completes when that is decided for ever; consumers see it a moment later.</summary>
    /// <exception cref="KafkaException">When it <see cref="KafkaException.IsRetriable"/>, the outcome is unknown, and committing has to be tried again. Otherwise nothing is committed: abort. Only a
    /// producer that is told that another one has its place (<see cref="Protocol.ErrorCode.ProducerFenced"/>) may have committed before, when the answer to an earlier try was lost.</exception>
    public async Task CommitTransactionAsync(CancellationToken cancellation = default)
    {
        await Transactions.CloseAsync(isCommit: true).WaitAsync(cancellation).ConfigureAwait(false);
        await sender.FlushAsync(cancellation).ConfigureAwait(false);
        await Transactions.EndAsync(isCommit: true, cancellation).ConfigureAwait(false);
    }

    /// <summary>Gives up the open transaction. Records that were not delivered yet fail.</summary>
    /// <exception cref="KafkaException">When it <see cref="KafkaException.IsRetriable"/>, aborting has to be tried again. Otherwise this producer can do nothing more.</exception>
    public async Task AbortTransactionAsync(CancellationToken cancellation = default)
    {
        await Transactions.CloseAsync(isCommit: false).WaitAsync(cancellation).ConfigureAwait(false);
        await sender.AbandonAsync(cancellation).ConfigureAwait(false);
        await Transactions.EndAsync(isCommit: false, cancellation).ConfigureAwait(false);
    }
}
