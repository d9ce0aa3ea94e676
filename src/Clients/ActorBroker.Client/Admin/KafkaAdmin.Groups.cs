using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

public sealed partial class KafkaAdmin
{
    /// <summary>The groups of all brokers, optionally only those in some states, or of some types (<c>classic</c>, <c>consumer</c>, <c>share</c>, <c>streams</c>).</summary>
    public Task<IReadOnlyList<GroupListing>> ListGroupsAsync(
        IReadOnlyCollection<string>? states = null, IReadOnlyCollection<string>? types = null, CancellationToken cancellation = default) =>
        cluster.AtAllAsync((connections, token) => GroupLister.ListAsync(connections, states, types, token), cancellation);

    /// <summary>State and members of groups of all types. A group that does not exist is described as "Dead", as Kafka does.</summary>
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

    /// <summary>Takes members out of a classic group, whether they are still there or not. Those that are will join again.</summary>
    /// <param name="members">As <see cref="DescribeGroupsAsync"/> tells of them.</param>
    /// <param name="reason">For the broker's log.</param>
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
                    return new OperationResult<string>(groupId, result.ErrorCode, null);
                },
                cancellation).ConfigureAwait(false));
        }

        return results;
    }

    /// <summary>Committed offsets of a group, for some partitions or for all that have one.</summary>
    public Task<IReadOnlyList<CommittedOffset>> ListGroupOffsetsAsync(
        string groupId, IReadOnlyCollection<TopicPartition>? partitions = null, bool requireStable = false, CancellationToken cancellation = default) =>
        AtCoordinatorAsync(groupId, (connection, token) => GroupOffsets.FetchAsync(connection, groupId, partitions, requireStable, token), cancellation);

    /// <summary>Sets committed offsets of a group without members, for example to read again.</summary>
    public Task<IReadOnlyList<OperationResult<TopicPartition>>> AlterGroupOffsetsAsync(
        string groupId, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation = default) =>
        AtCoordinatorAsync(groupId, (connection, token) => GroupOffsets.CommitAsync(connection, groupId, GroupIdentity.None, offsets, token), cancellation);

    /// <summary>How far a share group is in each partition: the first record that is not done with. -1 where it has not begun.</summary>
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

    /// <summary>Forgets committed offsets of a group; topics that it subscribes to are refused.</summary>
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
