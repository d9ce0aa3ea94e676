using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>
/// Receives rebalance notifications. The methods run on a background thread, and the rebalance waits for them.
/// </summary>
public interface IRebalanceListener
{
    /// <summary>Called when partitions are assigned, before they are consumed.</summary>
    Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation);

    /// <summary>
    /// Called before partitions are revoked, once the application has requested the next record or committed theirs. Their
    /// offsets can still be committed. Consume calls return the records of other partitions meanwhile.
    /// </summary>
    Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation);

    /// <summary>
    /// Called after partitions were lost, for example after a session timeout. Their offsets can no longer be
    /// committed.
    /// </summary>
    Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation);
}
