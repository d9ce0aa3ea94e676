using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Manages replica placement and partition leadership; see <see cref="KafkaAdmin.Partitions"/>.</summary>
public sealed class PartitionAdmin
{
    private readonly ClusterClient cluster;

    internal PartitionAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>Starts or cancels partition reassignments (KIP-455).</summary>
    /// <param name="replicas">
    /// The target brokers of each partition, preferred leader first; null cancels and reverts the partition's
    /// reassignment.
    /// </param>
    public async Task<IReadOnlyList<OperationResult<TopicPartition>>> ReassignAsync(
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>?> replicas, CancellationToken cancellation = default)
    {
        var request = new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = cluster.Options.RequestTimeoutMs,
            Topics = [.. replicas.GroupBy(static one => one.Key.Topic).Select(static topic => new AlterPartitionReassignmentsRequest.ReassignableTopic
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(static one => new AlterPartitionReassignmentsRequest.ReassignablePartition
                {
                    PartitionIndex = one.Key.Partition,
                    Replicas = one.Value is { } wanted ? [.. wanted] : null,
                })],
            })],
        };
        var response = await cluster.AtControllerAsync<AlterPartitionReassignmentsResponse>(_ => request, static answer => [answer.ErrorCode], cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        return [.. response.Responses.SelectMany(static topic => topic.Partitions.Select(partition =>
            new OperationResult<TopicPartition>(new TopicPartition(topic.Name, partition.PartitionIndex), partition.ErrorCode, partition.ErrorMessage)))];
    }

    /// <summary>Returns whether the caller has Alter on the cluster, which reassignments require.</summary>
    internal Task<bool> MayReassignAsync(CancellationToken cancellation) =>
        cluster.RetryAsync(
            async token =>
            {
                var connection = await cluster.ConnectAnyAsync(token).ConfigureAwait(false);
                var request = new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true };
                var response = await connection.SendAsync<DescribeClusterResponse>(request, token).ConfigureAwait(false);
                KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
                return (response.ClusterAuthorizedOperations & (1 << (int)AclOperation.Alter)) != 0;
            },
            cancellation);

    /// <summary>Returns the reassignments in progress.</summary>
    public async Task<IReadOnlyList<PartitionReassignment>> ListReassignmentsAsync(CancellationToken cancellation = default)
    {
        var request = new ListPartitionReassignmentsRequest { TimeoutMs = cluster.Options.RequestTimeoutMs, Topics = null };
        var response = await cluster.AtControllerAsync<ListPartitionReassignmentsResponse>(_ => request, static answer => [answer.ErrorCode], cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        return response.Topics
            .SelectMany(static topic => topic.Partitions.Select(partition => new PartitionReassignment(
                new TopicPartition(topic.Name, partition.PartitionIndex), partition.Replicas, partition.AddingReplicas, partition.RemovingReplicas)))
            .OrderBy(static row => row.Partition.Topic, StringComparer.Ordinal).ThenBy(static row => row.Partition.Partition).ToArray();
    }

    /// <summary>Triggers leader elections (KIP-460).</summary>
    /// <param name="partitions">The partitions; null for all partitions in the cluster.</param>
    /// <param name="unclean">
    /// True to elect an out-of-sync replica if no in-sync replica is available, which may lose records; false to elect
    /// the preferred replica.
    /// </param>
    /// <returns>
    /// The result per partition. Partitions that need no election have <see cref="ErrorCode.ElectionNotNeeded"/>, or
    /// are omitted if all partitions were requested.
    /// </returns>
    public async Task<IReadOnlyList<OperationResult<TopicPartition>>> ElectLeadersAsync(
        IReadOnlyCollection<TopicPartition>? partitions, bool unclean = false, CancellationToken cancellation = default)
    {
        var request = new ElectLeadersRequest
        {
            ElectionType = (sbyte)(unclean ? 1 : 0),
            TimeoutMs = cluster.Options.RequestTimeoutMs,
            TopicPartitions = partitions?.GroupBy(static one => one.Topic)
                .Select(static topic => new ElectLeadersRequest.TopicPartitionsData { Topic = topic.Key, Partitions = [.. topic.Select(static one => one.Partition)] }).ToList(),
        };
        var response = await cluster.AtControllerAsync<ElectLeadersResponse>(_ => request, static answer => [answer.ErrorCode], cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode);
        return [.. response.ReplicaElectionResults.SelectMany(static topic => topic.PartitionResult.Select(partition =>
            new OperationResult<TopicPartition>(new TopicPartition(topic.Topic, partition.PartitionId), partition.ErrorCode, partition.ErrorMessage)))];
    }

    /// <summary>Moves replicas of a broker to other log directories of the same broker (KIP-113).</summary>
    /// <param name="directories">The target directory of each partition's replica.</param>
    public async Task<IReadOnlyList<OperationResult<TopicPartition>>> MoveToDirectoriesAsync(
        int broker, IReadOnlyDictionary<TopicPartition, string> directories, CancellationToken cancellation = default)
    {
        var request = new AlterReplicaLogDirsRequest
        {
            Dirs = [.. directories.GroupBy(static one => one.Value).Select(static directory => new AlterReplicaLogDirsRequest.AlterReplicaLogDir
            {
                Path = directory.Key,
                Topics = [.. directory.GroupBy(static one => one.Key.Topic).Select(static topic => new AlterReplicaLogDirsRequest.AlterReplicaLogDirTopic
                {
                    Name = topic.Key,
                    Partitions = [.. topic.Select(static one => one.Key.Partition)],
                })],
            })],
        };
        var connection = await cluster.ConnectAsync(broker, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
        var response = await connection.SendAsync<AlterReplicaLogDirsResponse>(request, cancellation).ConfigureAwait(false);
        return [.. response.Results.SelectMany(static topic => topic.Partitions.Select(partition =>
            new OperationResult<TopicPartition>(new TopicPartition(topic.TopicName, partition.PartitionIndex), partition.ErrorCode, null)))];
    }
}

/// <summary>A partition reassignment in progress.</summary>
/// <param name="Replicas">All current replicas, including replicas being added or removed.</param>
/// <param name="Adding">The replicas being added.</param>
/// <param name="Removing">The replicas to remove once the new replicas have caught up.</param>
public sealed record PartitionReassignment(TopicPartition Partition, IReadOnlyList<int> Replicas, IReadOnlyList<int> Adding, IReadOnlyList<int> Removing);
