using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>
/// A producer with a <see cref="ProducerOptions.TransactionalId"/> can write records and group offsets atomically:
/// read-committed consumers see all of them or none. A failed transaction must be aborted before the next transaction
/// starts.
/// </summary>
public sealed partial class KafkaProducer
{
    private ProducerTransactions Transactions =>
        transactions ?? throw new InvalidOperationException("Transactions require a TransactionalId.");

    /// <summary>
    /// Initializes transactions. Call it once, before the first transaction. It fences any previous producer with the
    /// same transactional id and aborts that producer's open transaction.
    /// </summary>
    /// <exception cref="KafkaException">The coordinator rejected the request.</exception>
    public Task InitTransactionsAsync(CancellationToken cancellation = default) => Transactions.InitAsync(cancellation);

    /// <summary>Starts a transaction. Records produced after this call belong to it.</summary>
    /// <exception cref="InvalidOperationException">
    /// A transaction is already open, or <see cref="InitTransactionsAsync"/> was not called.
    /// </exception>
    /// <exception cref="KafkaException">Another producer has taken over the transactional id.</exception>
    public void BeginTransaction() => Transactions.Begin();

    /// <summary>
    /// Adds a consumer group's offsets to the open transaction. Disable <see cref="ConsumerOptions.EnableAutoCommit"/>
    /// on that consumer.
    /// </summary>
    /// <param name="offsets">The offset of the next record to read in each partition.</param>
    /// <param name="group">
    /// The value of <see cref="KafkaConsumer.GroupMetadata"/>, which prevents a consumer that has lost its partitions
    /// from committing.
    /// </param>
    /// <exception cref="KafkaException">The offsets were rejected, and the transaction must be aborted.</exception>
    public Task SendOffsetsToTransactionAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group, CancellationToken cancellation = default) =>
        Transactions.SendOffsetsAsync(offsets, () => group, followsGenerations: false, cancellation);

    /// <summary>Adds the offsets of a member that keeps its partitions while it rejoins. An outdated generation is retried.</summary>
    /// <param name="currentMember">Called before each attempt. An exception that is not retriable fails the transaction.</param>
    internal Task SendMemberOffsetsAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, Func<ConsumerGroupMetadata> currentMember,
        CancellationToken cancellation) =>
        Transactions.SendOffsetsAsync(offsets, currentMember, followsGenerations: true, cancellation);

    /// <summary>
    /// Flushes and commits the open transaction. Completes when the commit is final; consumers see the records shortly
    /// afterwards.
    /// </summary>
    /// <exception cref="KafkaException">
    /// If <see cref="KafkaException.IsRetriable"/> is true, the outcome is unknown: retry the commit. Otherwise nothing
    /// was committed: abort the transaction. The one exception is <see cref="Protocol.ErrorCode.ProducerFenced"/>,
    /// where an earlier attempt whose response was lost may have committed.
    /// </exception>
    public async Task CommitTransactionAsync(CancellationToken cancellation = default)
    {
        await Transactions.CloseAsync(isCommit: true).WaitAsync(cancellation).ConfigureAwait(false);
        await sender.FlushAsync(cancellation).ConfigureAwait(false);
        await Transactions.EndAsync(isCommit: true, isLast: false, cancellation).ConfigureAwait(false);
    }

    /// <summary>Aborts the open transaction. Undelivered records fail.</summary>
    /// <exception cref="KafkaException">
    /// If <see cref="KafkaException.IsRetriable"/> is true, retry the abort. Otherwise the producer is no longer
    /// usable.
    /// </exception>
    public async Task AbortTransactionAsync(CancellationToken cancellation = default)
    {
        await Transactions.CloseAsync(isCommit: false).WaitAsync(cancellation).ConfigureAwait(false);
        await sender.AbandonAsync(cancellation).ConfigureAwait(false);
        await Transactions.EndAsync(isCommit: false, isLast: Volatile.Read(ref closed) == 1, cancellation).ConfigureAwait(false);
    }
}
