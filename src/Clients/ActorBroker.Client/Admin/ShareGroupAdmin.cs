using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Manages the start offsets of empty share groups; see <see cref="KafkaAdmin.ShareGroups"/>.</summary>
public sealed class ShareGroupAdmin
{
    private readonly ClusterClient cluster;

    internal ShareGroupAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>Sets the start offsets of an empty share group.</summary>
    public Task<IReadOnlyList<OperationResult<TopicPartition>>> AlterOffsetsAsync(
        string groupId, IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken cancellation = default) => cluster.AtCoordinatorAsync<IReadOnlyList<OperationResult<TopicPartition>>>(
        groupId,
        CoordinatorKind.Group,
        async (connection, token) =>
        {
            var request = new AlterShareGroupOffsetsRequest
            {
                GroupId = groupId,
                Topics = [.. offsets.GroupBy(static one => one.Key.Topic).Select(static topic => new AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic
                {
                    TopicName = topic.Key,
                    Partitions = [.. topic.Select(static one => new AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition { PartitionIndex = one.Key.Partition, StartOffset = one.Value })],
                })],
            };
            var response = await connection.SendAsync<AlterShareGroupOffsetsResponse>(request, token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
            return [.. response.Responses.SelectMany(static topic => topic.Partitions.Select(partition =>
                new OperationResult<TopicPartition>(new TopicPartition(topic.TopicName, partition.PartitionIndex), partition.ErrorCode, partition.ErrorMessage)))];
        },
        cancellation);

    /// <summary>Deletes a share group's offsets for the given topics.</summary>
    public Task<IReadOnlyList<OperationResult<string>>> DeleteOffsetsAsync(string groupId, IEnumerable<string> topics, CancellationToken cancellation = default) =>
        cluster.AtCoordinatorAsync<IReadOnlyList<OperationResult<string>>>(
            groupId,
            CoordinatorKind.Group,
            async (connection, token) =>
            {
                var request = new DeleteShareGroupOffsetsRequest
                {
                    GroupId = groupId,
                    Topics = [.. topics.Select(static topic => new DeleteShareGroupOffsetsRequest.DeleteShareGroupOffsetsRequestTopic { TopicName = topic })],
                };
                var response = await connection.SendAsync<DeleteShareGroupOffsetsResponse>(request, token).ConfigureAwait(false);
                KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
                return [.. response.Responses.Select(static topic => new OperationResult<string>(topic.TopicName, topic.ErrorCode, topic.ErrorMessage))];
            },
            cancellation);

    /// <summary>
    /// Returns the persisted delivery state of a share group's records (KIP-932). Acquired records are reported as
    /// available.
    /// </summary>
    public async Task<IReadOnlyList<SharePartitionState>> DescribeStatesAsync(string groupId, IReadOnlyCollection<TopicIdPartition> partitions, CancellationToken cancellation = default) =>
        await Task.WhenAll(partitions.Select(partition => DescribeStateAsync(groupId, partition, cancellation))).ConfigureAwait(false);

    /// <summary>Returns the persisted state of one partition.</summary>
    /// <param name="leaderEpoch">The stored epoch, because a higher one fences the leader. Only ActorBroker accepts -1 for any.</param>
    internal Task<SharePartitionState> DescribeStateAsync(
        string groupId, TopicIdPartition partition, int leaderEpoch, CancellationToken cancellation) =>
        cluster.AtCoordinatorAsync(
            $"{groupId}:{partition.TopicId}:{partition.Partition}",
            CoordinatorKind.Share,
            async (connection, token) =>
            {
                var (topicId, index) = (partition.TopicId.Value, partition.Partition);
                var request = new ReadShareGroupStateRequest
                {
                    GroupId = groupId,
                    Topics = [new() { TopicId = topicId, Partitions = [new() { Partition = index, LeaderEpoch = leaderEpoch }] }],
                };
                var response = await connection.SendAsync<ReadShareGroupStateResponse>(request, token).ConfigureAwait(false);
                var state = response.Results.Single().Partitions.Single();
                KafkaAdmin.ThrowIfMoved(state.ErrorCode);
                return new SharePartitionState(partition, state.ErrorCode, state.StartOffset, [.. state.StateBatches.Select(static batch =>
                    new DeliveredRecords(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount))]);
            },
            cancellation);

    /// <summary>Stores the states of records after <see cref="AlterOffsetsAsync"/>. It needs ClusterAction on the cluster.</summary>
    /// <exception cref="KafkaException">FENCED_LEADER_EPOCH if a member has fetched from the partition in between.</exception>
    internal Task WriteStateAsync(
        string groupId, TopicIdPartition partition, IReadOnlyList<DeliveredRecords> records, CancellationToken cancellation)
    {
        var (topicId, index) = (partition.TopicId.Value, partition.Partition);
        return cluster.AtCoordinatorAsync($"{groupId}:{partition.TopicId}:{index}", CoordinatorKind.Share, WriteAsync, cancellation);

        async Task<bool> WriteAsync(BrokerConnection connection, CancellationToken token)
        {
            var read = new ReadShareGroupStateRequest
            {
                GroupId = groupId, Topics = [new() { TopicId = topicId, Partitions = [new() { Partition = index, LeaderEpoch = -1 }] }],
            };
            var state = (await connection.SendAsync<ReadShareGroupStateResponse>(read, token).ConfigureAwait(false))
                .Results[0].Partitions[0];
            KafkaException.ThrowIf(state.ErrorCode, state.ErrorMessage);
            var change = new WriteShareGroupStateRequest.PartitionData
            {
                Partition = index,
                StateEpoch = state.StateEpoch,
                StartOffset = state.StartOffset,
                DeliveryCompleteCount = (int)records.Where(static one => one.DeliveryState is 2 or 4).Sum(static one => one.Count),
                StateBatches = [.. records.Select(static one => new WriteShareGroupStateRequest.StateBatch
                {
                    FirstOffset = one.FirstOffset,
                    LastOffset = one.LastOffset,
                    DeliveryState = one.DeliveryState,
                    DeliveryCount = one.DeliveryCount,
                })],
            };
            var write = new WriteShareGroupStateRequest
            {
                GroupId = groupId, Topics = [new() { TopicId = topicId, Partitions = [change] }],
            };
            var response = await connection.SendAsync<WriteShareGroupStateResponse>(write, token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.Results[0].Partitions[0].ErrorCode, response.Results[0].Partitions[0].ErrorMessage);
            return true;
        }
    }

    /// <summary>Apache Kafka rejects a read without a leader epoch, so it is repeated with the stored one.</summary>
    private async Task<SharePartitionState> DescribeStateAsync(string groupId, TopicIdPartition partition, CancellationToken cancellation)
    {
        var state = await DescribeStateAsync(groupId, partition, -1, cancellation).ConfigureAwait(false);
        if (state.Error != ErrorCode.InvalidRequest)
        {
            return state;
        }

        var request = new ReadShareGroupStateSummaryRequest
        {
            GroupId = groupId,
            Topics = [new() { TopicId = partition.TopicId.Value, Partitions = [new() { Partition = partition.Partition }] }],
        };
        var summary = await cluster.AtCoordinatorAsync(
            $"{groupId}:{partition.TopicId}:{partition.Partition}",
            CoordinatorKind.Share,
            async (connection, token) =>
            {
                var response = await connection.SendAsync<ReadShareGroupStateSummaryResponse>(request, token).ConfigureAwait(false);
                var result = response.Results.Single().Partitions.Single();
                KafkaAdmin.ThrowIfMoved(result.ErrorCode);
                return result;
            },
            cancellation).ConfigureAwait(false);
        return summary.ErrorCode == ErrorCode.None
            ? await DescribeStateAsync(groupId, partition, Math.Max(0, summary.LeaderEpoch), cancellation).ConfigureAwait(false)
            : state with { Error = summary.ErrorCode };
    }
}

/// <summary>The persisted state of a share group in one partition.</summary>
/// <param name="StartOffset">The offset of the first unfinished record.</param>
public sealed record SharePartitionState(TopicIdPartition Partition, ErrorCode Error, long StartOffset, IReadOnlyList<DeliveredRecords> Records);

/// <summary>A range of consecutive records with the same delivery state.</summary>
/// <param name="DeliveryState">0 for available, 2 for acknowledged, and 3 or 4 for archiving or archived.</param>
public readonly record struct DeliveredRecords(long FirstOffset, long LastOffset, sbyte DeliveryState, short DeliveryCount)
{
    /// <summary>Gets the number of offsets in the range.</summary>
    public long Count => LastOffset - FirstOffset + 1;

    /// <summary>Gets whether the records were archived without being accepted. They are not delivered again.</summary>
    public bool IsGivenUp => DeliveryState is 3 or 4;
}
