using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Where share groups without members begin to read: <see cref="KafkaAdmin.ShareGroups"/>.</summary>
public sealed class ShareGroupAdmin
{
    private readonly ClusterClient cluster;

    internal ShareGroupAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>Sets the first record that is not done with.</summary>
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

    /// <summary>Forgets topics of a group.</summary>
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

    /// <summary>What is stored of the records that a share group has begun with (KIP-932). Records that members have at the moment count as available there.</summary>
    public async Task<IReadOnlyList<SharePartitionState>> DescribeStatesAsync(string groupId, IReadOnlyCollection<TopicIdPartition> partitions, CancellationToken cancellation = default) =>
        await Task.WhenAll(partitions.Select(partition => cluster.AtCoordinatorAsync(
            $"{groupId}:{partition.TopicId}:{partition.Partition}",
            CoordinatorKind.Share,
            async (connection, token) =>
            {
                // Without a leader epoch, so that the partition's leader stays who it is.
                var request = new ReadShareGroupStateRequest
                {
                    GroupId = groupId,
                    Topics = [new() { TopicId = partition.TopicId.Value, Partitions = [new() { Partition = partition.Partition, LeaderEpoch = -1 }] }],
                };
                var response = await connection.SendAsync<ReadShareGroupStateResponse>(request, token).ConfigureAwait(false);
                var state = response.Results.Single().Partitions.Single();
                KafkaAdmin.ThrowIfMoved(state.ErrorCode);
                return new SharePartitionState(partition, state.ErrorCode, state.StartOffset, [.. state.StateBatches.Select(static batch =>
                    new DeliveredRecords(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount))]);
            },
            cancellation))).ConfigureAwait(false);
}

/// <param name="StartOffset">Everything below is done with.</param>
public sealed record SharePartitionState(TopicIdPartition Partition, ErrorCode Error, long StartOffset, IReadOnlyList<DeliveredRecords> Records);

/// <summary>Records next to each other that have the same state.</summary>
/// <param name="DeliveryState">0 available, 2 acknowledged, 3 and 4 given up.</param>
public readonly record struct DeliveredRecords(long FirstOffset, long LastOffset, sbyte DeliveryState, short DeliveryCount)
{
    /// <summary>How many offsets it has.</summary>
    public long Count => LastOffset - FirstOffset + 1;

    /// <summary>Nobody gets them any more, though nobody has accepted them.</summary>
    public bool IsGivenUp => DeliveryState is 3 or 4;
}
