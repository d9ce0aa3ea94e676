using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

public sealed partial class KafkaAdmin
{
    /// <summary>
    /// Returns the groups of all brokers, optionally filtered by state or by type (<c>classic</c>, <c>consumer</c>,
    /// <c>share</c>, <c>streams</c>).
    /// </summary>
    public Task<IReadOnlyList<GroupListing>> ListGroupsAsync(
        IReadOnlyCollection<string>? states = null, IReadOnlyCollection<string>? types = null, CancellationToken cancellation = default) =>
        cluster.AtAllAsync((connections, token) => GroupLister.ListAsync(connections, states, types, token), cancellation);

    /// <summary>
    /// Returns the state and members of groups of any type. As in Kafka, an unknown group has the state "Dead".
    /// </summary>
    public async Task<IReadOnlyList<GroupDescription>> DescribeGroupsAsync(IEnumerable<string> groupIds, CancellationToken cancellation = default)
    {
        var found = new List<GroupDescription>();
        foreach (var groupId in groupIds)
        {
            found.Add(await AtCoordinatorAsync(
                groupId,
                (connection, token) => GroupDescriber.DescribeAsync(connection, groupId, token),
                cancellation).ConfigureAwait(false));
        }

        return found;
    }

    /// <summary>Returns the topology of a streams group, or null if the broker has no description of it (KIP-1331).</summary>
    /// <exception cref="KafkaException">The group is not a streams group, or the caller may not describe it.</exception>
    public Task<TopologyDescription?> DescribeTopologyAsync(string groupId, CancellationToken cancellation = default) =>
        AtCoordinatorAsync(groupId, (connection, token) => TopologyDescriber.DescribeAsync(connection, groupId, token), cancellation);

    /// <summary>Removes members from a classic group. Members that are still running will rejoin.</summary>
    /// <param name="members">The members, from <see cref="DescribeGroupsAsync"/>.</param>
    /// <param name="reason">The reason to write to the broker's log.</param>
    public Task<IReadOnlyList<OperationResult<GroupMember>>> RemoveMembersAsync(
        string groupId, IReadOnlyCollection<GroupMember> members, string? reason = null, CancellationToken cancellation = default) => AtCoordinatorAsync<IReadOnlyList<OperationResult<GroupMember>>>(
        groupId,
        async (connection, token) =>
        {
            var request = new LeaveGroupRequest { GroupId = groupId, Members = [.. members.Select(member => new LeaveGroupRequest.MemberIdentity { MemberId = member.MemberId, GroupInstanceId = member.InstanceId, Reason = reason })] };
            var response = await connection.SendAsync<LeaveGroupResponse>(request, token).ConfigureAwait(false);
            ThrowIfMoved(response.ErrorCode);
            KafkaException.ThrowIf(response.ErrorCode, $"group {groupId}");
            return [.. members.Zip(response.Members, static (member, answer) => new OperationResult<GroupMember>(member, answer.ErrorCode, null))];
        },
        cancellation);

    /// <summary>Deletes groups that have no members.</summary>
    public async Task<IReadOnlyList<OperationResult<string>>> DeleteGroupsAsync(IEnumerable<string> groupIds, CancellationToken cancellation = default)
    {
        var results = new List<OperationResult<string>>();
        foreach (var groupId in groupIds)
        {
            results.Add(await AtCoordinatorAsync(
                groupId,
                async (connection, token) =>
                {
                    var response = await connection.SendAsync<DeleteGroupsResponse>(new DeleteGroupsRequest { GroupsNames = [groupId] }, token).ConfigureAwait(false);
                    var result = response.Results.Single();
                    ThrowIfMoved(result.ErrorCode);
                    return new OperationResult<string>(groupId, result.ErrorCode, result.ErrorMessage);
                },
                cancellation).ConfigureAwait(false));
        }

        return results;
    }

    /// <summary>Returns a group's committed offsets for the given partitions, or for all partitions.</summary>
    public Task<IReadOnlyList<CommittedOffset>> ListGroupOffsetsAsync(
        string groupId, IReadOnlyCollection<TopicPartition>? partitions = null, bool requireStable = false, CancellationToken cancellation = default) =>
        AtCoordinatorAsync(groupId, (connection, token) => GroupOffsets.FetchAsync(connection, groupId, partitions, requireStable, token), cancellation);

    /// <summary>Sets the committed offsets of an empty group, for example to reprocess records.</summary>
    public Task<IReadOnlyList<OperationResult<TopicPartition>>> AlterGroupOffsetsAsync(
        string groupId, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation = default) =>
        AtCoordinatorAsync(groupId, (connection, token) => GroupOffsets.CommitAsync(connection, groupId, GroupIdentity.None, offsets, token), cancellation);

    /// <summary>
    /// Returns a share group's start offset in each partition: the first unfinished record, or -1 if the group has not
    /// started.
    /// </summary>
    public Task<IReadOnlyList<ShareGroupOffset>> ListShareGroupOffsetsAsync(string groupId, CancellationToken cancellation = default) => AtCoordinatorAsync<IReadOnlyList<ShareGroupOffset>>(
        groupId,
        async (connection, token) =>
        {
            var request = new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = groupId, Topics = null }] };
            var response = await connection.SendAsync<DescribeShareGroupOffsetsResponse>(request, token).ConfigureAwait(false);
            var group = response.Groups.Single();
            ThrowIfMoved(group.ErrorCode);
            KafkaException.ThrowIf(group.ErrorCode, group.ErrorMessage);
            return [.. group.Topics.SelectMany(static topic => topic.Partitions.Select(partition =>
                new ShareGroupOffset(new TopicPartition(topic.TopicName, partition.PartitionIndex), partition.StartOffset, partition.Lag, partition.ErrorCode)))];
        },
        cancellation);

    /// <summary>Deletes committed offsets of a group. The broker rejects topics that the group subscribes to.</summary>
    public Task<IReadOnlyList<OperationResult<TopicPartition>>> DeleteGroupOffsetsAsync(
        string groupId, IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default) => AtCoordinatorAsync<IReadOnlyList<OperationResult<TopicPartition>>>(
        groupId,
        async (connection, token) =>
        {
            var request = new OffsetDeleteRequest
            {
                GroupId = groupId,
                Topics = [.. partitions.GroupBy(partition => partition.Topic).Select(topic => new OffsetDeleteRequest.OffsetDeleteRequestTopic
                {
                    Name = topic.Key,
                    Partitions = [.. topic.Select(partition => new OffsetDeleteRequest.OffsetDeleteRequestPartition { PartitionIndex = partition.Partition })],
                })],
            };
            var response = await connection.SendAsync<OffsetDeleteResponse>(request, token).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode);
            return [.. response.Topics.SelectMany(topic => topic.Partitions.Select(partition =>
                new OperationResult<TopicPartition>(new TopicPartition(topic.Name, partition.PartitionIndex), partition.ErrorCode, null)))];
        },
        cancellation);

    private Task<T> AtCoordinatorAsync<T>(string groupId, Func<BrokerConnection, CancellationToken, Task<T>> operation, CancellationToken cancellation) =>
        cluster.AtCoordinatorAsync(groupId, CoordinatorKind.Group, operation, cancellation);

    internal static void ThrowIfMoved(ErrorCode error)
    {
        if (error is ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable)
        {
            throw new KafkaException(error);
        }
    }
}
