using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Upgrade;

/// <summary>Commits before a member gives up partitions. Without that, their next owner would repeat the uncommitted records.</summary>
internal sealed class CommitOnRevocation(KafkaConsumer consumer) : IRebalanceListener
{
    public Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Task.CompletedTask;

    public Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) =>
        consumer.CommitAsync(cancellation);

    public Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Task.CompletedTask;
}
