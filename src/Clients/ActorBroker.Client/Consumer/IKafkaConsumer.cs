using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>The operations of a <see cref="KafkaConsumer"/>, for code that is tested with a fake.</summary>
public interface IKafkaConsumer : IAsyncDisposable
{
    /// <inheritdoc cref="KafkaConsumer.Assignment"/>
    IReadOnlyList<TopicPartition> Assignment { get; }

    /// <inheritdoc cref="KafkaConsumer.MemberId"/>
    string MemberId { get; }

    /// <inheritdoc cref="KafkaConsumer.GroupMetadata"/>
    ConsumerGroupMetadata GroupMetadata { get; }

    /// <inheritdoc cref="KafkaConsumer.SubscribeAsync(IEnumerable{string}, IRebalanceListener?, CancellationToken)"/>
    Task SubscribeAsync(IEnumerable<string> topics, IRebalanceListener? listener = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.SubscribeAsync(string[])"/>
    Task SubscribeAsync(params string[] topics);

    /// <inheritdoc cref="KafkaConsumer.SubscribeToPatternAsync"/>
    Task SubscribeToPatternAsync(string pattern, IRebalanceListener? listener = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.UnsubscribeAsync"/>
    Task UnsubscribeAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.Assign(IEnumerable{TopicPartition})"/>
    void Assign(IEnumerable<TopicPartition> partitions);

    /// <inheritdoc cref="KafkaConsumer.Assign(IEnumerable{KeyValuePair{TopicPartition, long}})"/>
    void Assign(IEnumerable<KeyValuePair<TopicPartition, long>> offsets);

    /// <inheritdoc cref="RecordConsumer.ConsumeAsync(CancellationToken)"/>
    ValueTask<ConsumeResult> ConsumeAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="RecordConsumer.ConsumeAsync(TimeSpan, CancellationToken)"/>
    ValueTask<ConsumeResult?> ConsumeAsync(TimeSpan timeout, CancellationToken cancellation = default);

    /// <inheritdoc cref="RecordConsumer.ConsumeAllAsync"/>
    IAsyncEnumerable<ConsumeResult> ConsumeAllAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.StoreOffset"/>
    void StoreOffset(ConsumeResult record);

    /// <inheritdoc cref="KafkaConsumer.CommitAsync(CancellationToken)"/>
    Task CommitAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.CommitAsync(IReadOnlyDictionary{TopicPartition, OffsetAndMetadata}, CancellationToken)"/>
    Task CommitAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.CommittedAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>> CommittedAsync(
        IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.PositionOf"/>
    long? PositionOf(TopicPartition partition);

    /// <inheritdoc cref="KafkaConsumer.Seek(TopicPartition, long)"/>
    void Seek(TopicPartition partition, long offset);

    /// <inheritdoc cref="KafkaConsumer.Seek(TopicPartition, OffsetAndMetadata)"/>
    void Seek(TopicPartition partition, OffsetAndMetadata offset);

    /// <inheritdoc cref="KafkaConsumer.SeekToBeginning"/>
    void SeekToBeginning(IEnumerable<TopicPartition> partitions);

    /// <inheritdoc cref="KafkaConsumer.SeekToEnd"/>
    void SeekToEnd(IEnumerable<TopicPartition> partitions);

    /// <inheritdoc cref="KafkaConsumer.Pause"/>
    void Pause(IEnumerable<TopicPartition> partitions);

    /// <inheritdoc cref="KafkaConsumer.Resume"/>
    void Resume(IEnumerable<TopicPartition> partitions);

    /// <inheritdoc cref="KafkaConsumer.BeginningOffsetsAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, long>> BeginningOffsetsAsync(
        IEnumerable<TopicPartition> partitions, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.EndOffsetsAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, long>> EndOffsetsAsync(
        IEnumerable<TopicPartition> partitions, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.OffsetsForTimesAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, long>> OffsetsForTimesAsync(
        IReadOnlyDictionary<TopicPartition, long> timestamps, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaConsumer.PartitionsOfAsync"/>
    Task<IReadOnlyList<PartitionDescription>> PartitionsOfAsync(string topic, CancellationToken cancellation = default);

    /// <inheritdoc cref="RecordConsumer.CloseAsync"/>
    Task CloseAsync(CancellationToken cancellation = default);
}
