using System.Collections.Concurrent;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using Azure.Messaging.EventHubs.Processor;

namespace ActorBroker.Azure.Tests.Hubs;

/// <summary>The store that the processors of one hub and consumer group share, in place of Azure's blob storage.</summary>
internal sealed class MemoryCheckpointStore : CheckpointStore
{
    private readonly Dictionary<string, EventProcessorPartitionOwnership> owners = [];
    private readonly ConcurrentDictionary<string, string> offsets = [];

    public override Task<IEnumerable<EventProcessorPartitionOwnership>> ListOwnershipAsync(
        string fullyQualifiedNamespace, string eventHubName, string consumerGroup, CancellationToken cancellationToken)
    {
        lock (owners)
        {
            return Task.FromResult<IEnumerable<EventProcessorPartitionOwnership>>([.. owners.Values.Select(Copy)]);
        }
    }

    public override Task<IEnumerable<EventProcessorPartitionOwnership>> ClaimOwnershipAsync(
        IEnumerable<EventProcessorPartitionOwnership> desiredOwnership, CancellationToken cancellationToken)
    {
        lock (owners)
        {
            var granted = desiredOwnership.Where(claim => claim.Version == owners.GetValueOrDefault(claim.PartitionId)?.Version).ToList();
            foreach (var claim in granted)
            {
                (claim.Version, claim.LastModifiedTime) = ($"{Guid.NewGuid()}", DateTimeOffset.UtcNow);
                owners[claim.PartitionId] = Copy(claim);
            }

            return Task.FromResult<IEnumerable<EventProcessorPartitionOwnership>>(granted);
        }
    }

    public override Task<EventProcessorCheckpoint?> GetCheckpointAsync(
        string fullyQualifiedNamespace, string eventHubName, string consumerGroup, string partitionId,
        CancellationToken cancellationToken) =>
        Task.FromResult<EventProcessorCheckpoint?>(offsets.TryGetValue(partitionId, out var offset)
            ? new() { PartitionId = partitionId, StartingPosition = EventPosition.FromOffset(offset, isInclusive: false) }
            : null);

    public override Task UpdateCheckpointAsync(
        string fullyQualifiedNamespace, string eventHubName, string consumerGroup, string partitionId, string clientIdentifier,
        CheckpointPosition startingPosition, CancellationToken cancellationToken)
    {
        offsets[partitionId] = startingPosition.OffsetString;
        return Task.CompletedTask;
    }

    private static EventProcessorPartitionOwnership Copy(EventProcessorPartitionOwnership owner) => new()
    {
        FullyQualifiedNamespace = owner.FullyQualifiedNamespace,
        EventHubName = owner.EventHubName,
        ConsumerGroup = owner.ConsumerGroup,
        PartitionId = owner.PartitionId,
        OwnerIdentifier = owner.OwnerIdentifier,
        LastModifiedTime = owner.LastModifiedTime,
        Version = owner.Version,
    };
}
