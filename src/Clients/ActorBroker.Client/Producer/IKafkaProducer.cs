using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>The operations of a <see cref="KafkaProducer"/>. Depend on this interface to replace the producer in tests.</summary>
public interface IKafkaProducer : IAsyncDisposable
{
    /// <inheritdoc cref="KafkaProducer.ProduceAsync"/>
    Task<RecordMetadata> ProduceAsync(ProducerRecord record, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaProducer.EnqueueAsync(ProducerRecord, Action{DeliveryReport}, CancellationToken)"/>
    ValueTask EnqueueAsync(ProducerRecord record, Action<DeliveryReport>? onDelivery = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaProducer.FlushAsync"/>
    Task FlushAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaProducer.PartitionsOfAsync"/>
    Task<IReadOnlyList<PartitionDescription>> PartitionsOfAsync(string topic, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaProducer.InitTransactionsAsync"/>
    Task InitTransactionsAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaProducer.BeginTransaction"/>
    void BeginTransaction();

    /// <inheritdoc cref="KafkaProducer.SendOffsetsToTransactionAsync"/>
    Task SendOffsetsToTransactionAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaProducer.CommitTransactionAsync"/>
    Task CommitTransactionAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaProducer.AbortTransactionAsync"/>
    Task AbortTransactionAsync(CancellationToken cancellation = default);
}
