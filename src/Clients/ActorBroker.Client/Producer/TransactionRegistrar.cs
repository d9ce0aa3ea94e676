using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// Adds partitions and groups to one transaction before anything is written to them, below <c>transaction.version</c> 2.
/// Thread-safe.
/// </summary>
/// <param name="onAdded">Called after each request for partitions, with its error if it failed.</param>
/// <param name="aborting">Cancelled when the transaction is aborted.</param>
internal sealed class TransactionRegistrar(
    TransactionChannel channel, string transactionalId, ProducerIdentity producer,
    Action<IReadOnlyList<TopicPartition>, KafkaException?> onAdded, CancellationToken aborting)
{
    private readonly HashSet<TopicPartition> added = [];
    private readonly HashSet<TopicPartition> wanted = [];
    private readonly HashSet<string> groups = [];
    private readonly Lock gate = new();
    private Task? adding;
    private volatile bool hasRequested;
    private volatile bool isOngoing;

    /// <summary>Gets whether the coordinator may know of the transaction.</summary>
    public bool HasRequested => hasRequested;

    /// <summary>Gets whether the coordinator has confirmed the transaction.</summary>
    public bool IsOngoing => isOngoing;

    /// <summary>Returns whether the partition is in the transaction. If it is not, adds it in the background.</summary>
    public bool Ensure(TopicPartition partition)
    {
        lock (gate)
        {
            if (added.Contains(partition))
            {
                return true;
            }

            if (!aborting.IsCancellationRequested && wanted.Add(partition))
            {
                adding ??= Task.Run(AddWantedAsync, CancellationToken.None);
            }

            return false;
        }
    }

    public async Task AddGroupAsync(string groupId, CancellationToken cancellation)
    {
        lock (gate)
        {
            if (groups.Contains(groupId))
            {
                return;
            }
        }

        var request = new AddOffsetsToTxnRequest
        {
            TransactionalId = transactionalId,
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.Epoch,
            GroupId = groupId,
        };
        hasRequested = true;
        await channel.SendAsync<AddOffsetsToTxnResponse>(request, ErrorOf, cancellation).ConfigureAwait(false);
        lock (gate)
        {
            isOngoing = true;
            groups.Add(groupId);
        }

        KafkaException? ErrorOf(AddOffsetsToTxnResponse response) => response.ErrorCode == ErrorCode.GroupAuthorizationFailed
            ? new KafkaException(response.ErrorCode, $"failed to add group {groupId} to the transaction")
            : channel.ErrorOf(response.ErrorCode);
    }

    /// <summary>Completes when no request for partitions is in progress.</summary>
    public Task WhenIdleAsync()
    {
        lock (gate)
        {
            return adding ?? Task.CompletedTask;
        }
    }

    private async Task AddWantedAsync()
    {
        while (NextPartitions() is { } partitions)
        {
            var error = await TryAddAsync(partitions).ConfigureAwait(false);
            lock (gate)
            {
                wanted.ExceptWith(partitions);
                if (error is null)
                {
                    isOngoing = true;
                    added.UnionWith(partitions);
                }
            }

            if (!aborting.IsCancellationRequested)
            {
                onAdded(partitions, error);
            }
        }
    }

    private List<TopicPartition>? NextPartitions()
    {
        lock (gate)
        {
            if (wanted.Count > 0 && !aborting.IsCancellationRequested)
            {
                hasRequested = true;
                return [.. wanted];
            }

            adding = null;
            return null;
        }
    }

    private async Task<KafkaException?> TryAddAsync(List<TopicPartition> partitions)
    {
        var request = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = transactionalId,
            V3AndBelowProducerId = producer.ProducerId,
            V3AndBelowProducerEpoch = producer.Epoch,
            V3AndBelowTopics = [.. partitions.GroupBy(static partition => partition.Topic).Select(static topic =>
                new AddPartitionsToTxnRequest.AddPartitionsToTxnTopic
                {
                    Name = topic.Key,
                    Partitions = [.. topic.Select(static partition => partition.Partition)],
                })],
        };
        try
        {
            await channel.SendAsync<AddPartitionsToTxnResponse>(request, ErrorOf, aborting).ConfigureAwait(false);
            return null;
        }
        catch (Exception error)
        {
            return error as KafkaException
                ?? new KafkaException(ErrorCode.OperationNotAttempted, $"failed to add partitions to the transaction: {error.Message}", error);
        }
    }

    /// <summary>One partition's error fails the others with OPERATION_NOT_ATTEMPTED, so this returns the cause.</summary>
    private KafkaException? ErrorOf(AddPartitionsToTxnResponse response)
    {
        var (topic, partition, code) = response.ResultsByTopicV3AndBelow
            .SelectMany(static topic => topic.ResultsByPartition.Select(
                result => (topic.Name, result.PartitionIndex, Code: result.PartitionErrorCode)))
            .Where(static result => result.Code != ErrorCode.None)
            .OrderBy(static result => result.Code == ErrorCode.OperationNotAttempted)
            .ThenBy(static result => result.Code.IsRetriable())
            .FirstOrDefault();
        return code is ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition
            ? new KafkaException(code, $"failed to add {topic}-{partition} to the transaction")
            : channel.ErrorOf(code);
    }
}
