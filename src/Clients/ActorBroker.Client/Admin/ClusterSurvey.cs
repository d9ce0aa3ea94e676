using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>A group with its members and offsets.</summary>
/// <param name="Offsets">The committed offsets, or the start offsets of a share group.</param>
public sealed record SurveyedGroup(GroupDescription Description, IReadOnlyList<CommittedOffset> Offsets);

/// <summary>
/// Queries all groups or partitions with only a few requests per broker; see <see cref="KafkaAdmin.Survey"/>. The
/// results omit data from unresponsive brokers and resources that the client is not authorized to describe.
/// </summary>
public sealed class ClusterSurvey
{
    /// <summary>How many groups one request is about.</summary>
    private const int GroupsAtOnce = 500;

    private readonly ClusterClient cluster;

    internal ClusterSurvey(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>Returns the groups of all coordinators.</summary>
    /// <param name="maxGroups">
    /// The maximum number of groups to describe per broker. Further groups are listed without members or offsets.
    /// </param>
    public async Task<IReadOnlyList<SurveyedGroup>> GroupsAsync(int maxGroups = 10_000, CancellationToken cancellation = default)
    {
        var found = await AskAllAsync(connection => GroupsAsync(connection, maxGroups, cancellation), cancellation).ConfigureAwait(false);

        // A group that moved meanwhile was seen twice, by one that has it no more.
        return [.. found.SelectMany(static groups => groups).GroupBy(static group => group.Description.GroupId).Select(static same => same.MaxBy(static group => group.Description.Error == ErrorCode.None)!)
            .OrderBy(static group => group.Description.GroupId, StringComparer.Ordinal)];
    }

    /// <summary>Returns the requested offset of each partition that has a leader.</summary>
    /// <param name="topics">The topics, from <see cref="KafkaAdmin.ListTopicsAsync"/>.</param>
    /// <param name="readCommitted">Whether to use the last stable offset as the end offset.</param>
    public async Task<IReadOnlyDictionary<TopicPartition, long>> OffsetsAsync(
        IEnumerable<TopicDescription> topics, OffsetSpec spec, bool readCommitted = false, CancellationToken cancellation = default)
    {
        var byLeader = topics.SelectMany(static topic => topic.Partitions.Where(static partition => partition.Leader >= 0).Select(partition => (partition.Leader, topic.Name, partition.Partition)))
            .GroupBy(static one => one.Leader).ToDictionary(static leader => leader.Key, static leader => leader.ToList());
        var answers = await AskAllAsync(
            async connection =>
            {
                if (!byLeader.TryGetValue(connection.Address.NodeId, out var led))
                {
                    return [];
                }

                var request = new ListOffsetsRequest
                {
                    ReplicaId = -1,
                    IsolationLevel = readCommitted ? (sbyte)1 : (sbyte)0,
                    Topics = [.. led.GroupBy(static one => one.Name).Select(topic => new ListOffsetsRequest.ListOffsetsTopic
                    {
                        Name = topic.Key,
                        Partitions = [.. topic.Select(one => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = one.Partition, Timestamp = spec.Timestamp })],
                    })],
                };
                return (await connection.SendAsync<ListOffsetsResponse>(request, cancellation).ConfigureAwait(false)).Topics;
            },
            cancellation).ConfigureAwait(false);
        var found = new Dictionary<TopicPartition, long>();
        foreach (var topic in answers.SelectMany(static topics => topics))
        {
            foreach (var partition in topic.Partitions.Where(static partition => partition.ErrorCode == ErrorCode.None))
            {
                found[new TopicPartition(topic.Name, partition.PartitionIndex)] = partition.Offset;
            }
        }

        return found;
    }

    /// <summary>Returns one broker's log directories, without connecting to the other brokers.</summary>
    internal async Task<IReadOnlyList<LogDirDescription>> LogDirsAsync(int broker, CancellationToken cancellation)
    {
        var connection = await cluster.ConnectAsync(broker, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
        return await LogDirDescriber.DescribeAsync(connection, broker, null, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns a topic's entry whose value depends on the broker; null if that does not know it or denies the request.</summary>
    internal async Task<string?> ReadTopicEntryAsync(int broker, string topic, string name, CancellationToken cancellation)
    {
        var request = new DescribeConfigsRequest
        {
            Resources = [new() { ResourceType = (sbyte)ConfigResourceType.Topic, ResourceName = topic, ConfigurationKeys = [name] }],
        };
        var connection = await cluster.ConnectAsync(broker, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
        var response = await connection.SendAsync<DescribeConfigsResponse>(request, cancellation).ConfigureAwait(false);
        return response.Results.SelectMany(static result => result.Configs).FirstOrDefault(entry => entry.Name == name)?.Value;
    }

    internal static async Task<List<SurveyedGroup>> GroupsAsync(BrokerConnection coordinator, int maxGroups, CancellationToken cancellation)
    {
        var listed = await coordinator.SendAsync<ListGroupsResponse>(new ListGroupsRequest(), cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(listed.ErrorCode);
        var found = listed.Groups.Skip(maxGroups).Select(group => new SurveyedGroup(
            new GroupDescription(group.GroupId, ErrorCode.None, group.GroupState, group.ProtocolType, "", coordinator.Address, []) { Type = group.GroupType }, [])).ToList();
        foreach (var type in listed.Groups.Take(maxGroups).GroupBy(static group => group.GroupType.Length > 0 ? group.GroupType : "classic"))
        {
            foreach (var some in type.Select(static group => group.GroupId).Chunk(GroupsAtOnce))
            {
                var described = await GroupDescriber.DescribeAsync(type.Key, coordinator, some, cancellation).ConfigureAwait(false);
                var offsets = await (type.Key == "share" ? ShareOffsetsAsync(coordinator, some, cancellation) : OffsetsAsync(coordinator, some, cancellation)).ConfigureAwait(false);
                found.AddRange(described.Select(group => new SurveyedGroup(group, offsets.GetValueOrDefault(group.GroupId, []))));
            }
        }

        return found;
    }

    private static async Task<Dictionary<string, List<CommittedOffset>>> OffsetsAsync(BrokerConnection coordinator, string[] groups, CancellationToken cancellation)
    {
        // Version 9 is the last one that says names of topics.
        var request = new OffsetFetchRequest { Groups = [.. groups.Select(static group => new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = group, Topics = null })] };
        var response = await coordinator.SendAsync<OffsetFetchResponse>(request, Math.Min(coordinator.Versions.Choose(ApiKey.OffsetFetch), (short)9), cancellation).ConfigureAwait(false);
        return response.Groups.ToDictionary(static group => group.GroupId, static group => group.Topics.SelectMany(static topic => topic.Partitions.Select(partition => new CommittedOffset(
            new TopicPartition(topic.Name, partition.PartitionIndex), partition.CommittedOffset, partition.CommittedLeaderEpoch, partition.Metadata, partition.ErrorCode))).ToList());
    }

    private static async Task<Dictionary<string, List<CommittedOffset>>> ShareOffsetsAsync(BrokerConnection coordinator, string[] groups, CancellationToken cancellation)
    {
        var request = new DescribeShareGroupOffsetsRequest { Groups = [.. groups.Select(static group => new DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup { GroupId = group, Topics = null })] };
        var response = await coordinator.SendAsync<DescribeShareGroupOffsetsResponse>(request, cancellation).ConfigureAwait(false);
        return response.Groups.ToDictionary(static group => group.GroupId, static group => group.Topics.SelectMany(static topic => topic.Partitions.Select(partition => new CommittedOffset(
            new TopicPartition(topic.TopicName, partition.PartitionIndex), partition.StartOffset, partition.LeaderEpoch, null, partition.ErrorCode) { Lag = partition.Lag >= 0 ? partition.Lag : null })).ToList());
    }

    /// <summary>Asks all brokers at the same time.</summary>
    private async Task<IReadOnlyList<T>> AskAllAsync<T>(Func<BrokerConnection, Task<T>> askAsync, CancellationToken cancellation)
    {
        var brokers = (await cluster.RetryAsync(cluster.RefreshAsync, cancellation).ConfigureAwait(false)).Brokers.Values;
        var answers = await Task.WhenAll(brokers.Select(async broker =>
        {
            try
            {
                return (Given: true, Answer: await askAsync(await cluster.ConnectAsync(broker, ConnectionPurpose.General, cancellation).ConfigureAwait(false)).ConfigureAwait(false));
            }
            catch (KafkaException problem) when (problem is not KafkaAuthenticationException)
            {
                return (Given: false, Answer: default!);
            }
        })).ConfigureAwait(false);
        return [.. answers.Where(static one => one.Given).Select(static one => one.Answer)];
    }
}
