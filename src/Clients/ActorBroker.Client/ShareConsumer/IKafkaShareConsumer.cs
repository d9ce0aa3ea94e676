using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>The operations of a <see cref="KafkaShareConsumer"/>, for code that is tested with a fake.</summary>
public interface IKafkaShareConsumer : IAsyncDisposable
{
    /// <inheritdoc cref="KafkaShareConsumer.Assignment"/>
    IReadOnlyList<TopicPartition> Assignment { get; }

    /// <inheritdoc cref="KafkaShareConsumer.SubscribeAsync"/>
    Task SubscribeAsync(params string[] topics);

    /// <inheritdoc cref="KafkaShareConsumer.UnsubscribeAsync"/>
    Task UnsubscribeAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="RecordConsumer.ConsumeAsync(CancellationToken)"/>
    ValueTask<ConsumeResult> ConsumeAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="RecordConsumer.ConsumeAsync(TimeSpan, CancellationToken)"/>
    ValueTask<ConsumeResult?> ConsumeAsync(TimeSpan timeout, CancellationToken cancellation = default);

    /// <inheritdoc cref="RecordConsumer.ConsumeAllAsync"/>
    IAsyncEnumerable<ConsumeResult> ConsumeAllAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaShareConsumer.AcknowledgeAsync"/>
    Task AcknowledgeAsync(ConsumeResult record, AcknowledgeType type = AcknowledgeType.Accept, CancellationToken cancellation = default);

    /// <inheritdoc cref="KafkaShareConsumer.CommitAsync"/>
    Task CommitAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="RecordConsumer.CloseAsync"/>
    Task CloseAsync(CancellationToken cancellation = default);
}
