using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Where the replicas of partitions are, and which of them lead: <see cref="KafkaAdmin.Partitions"/>.</summary>
public sealed class PartitionAdmin
{
    private readonly ClusterClient cluster;

    internal PartitionAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>Starts moves of partitions to other brokers (KIP-455), or ends moves that are under way.</summary>
    /// <param name="replicas">The brokers of each partition, the preferred leader first; null ends the partition's move and goes back.</param>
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

    /// <summary>The moves that are under way.</summary>
    public async Task<IReadOnlyList<PartitionReassignment>> ListReassignmentsAsync(CancellationToken cancellation = default)
    {
        var request = new ListPartitionReassignmentsRequest { TimeoutMs = cluster.Options.RequestTimeoutMs, Topics = null };
        var response = await cluster.AtControllerAsync<ListPartitionReassignmentsResponse>(_ => request, static answer => [answer.ErrorCode], cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        return response.Topics
            .SelectMany(static topic => topic.Partitions.Select(partition => new PartitionReassignment(
                new TopicPartition(topic.Name, partition.PartitionIndex), partition.Replicas, partition.AddingReplicas, partition.RemovingReplicas)))
            .Sorted(static (one, other) => one.Partition.CompareTo(other.Partition));
    }

    /// <summary>Lets partitions have a leader elected (KIP-460).</summary>
    /// <param name="partitions">Null for all partitions of the cluster.</param>
    /// <param name="unclean">Also replicas that are not in sync may lead, where no other is there: records may be lost. Otherwise the preferred replica is to lead.</param>
    /// <returns>Partitions whose leader was the right one have <see cref="ErrorCode.ElectionNotNeeded"/>; when all were asked for, they are left out.</returns>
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
    /// <param name="directories">The path that each partition's replica is to be in.</param>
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

/// <summary>A partition that moves.</summary>
/// <param name="Replicas">All brokers that have a replica now, with those that come and those that go.</param>
/// <param name="Adding">Those that come.</param>
/// <param name="Removing">Those that go when the others have everything.</param>
public sealed record PartitionReassignment(TopicPartition Partition, IReadOnlyList<int> Replicas, IReadOnlyList<int> Adding, IReadOnlyList<int> Removing);
