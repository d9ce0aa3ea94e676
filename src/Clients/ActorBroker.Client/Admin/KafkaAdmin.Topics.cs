using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

public sealed partial class KafkaAdmin
{
    /// <summary>Creates topics.</summary>
    /// <param name="validateOnly">Whether to validate the request without creating the topics.</param>
    public async Task<IReadOnlyList<OperationResult<CreatedTopic>>> CreateTopicsAsync(
        IEnumerable<NewTopic> topics, bool validateOnly = false, CancellationToken cancellation = default)
    {
        var request = new CreateTopicsRequest { TimeoutMs = cluster.Options.RequestTimeoutMs, ValidateOnly = validateOnly, Topics = [.. topics.Select(ToRequest)] };
        var response = await cluster.AtControllerAsync<CreateTopicsResponse>(_ => request, answer => answer.Topics.Select(topic => topic.ErrorCode), cancellation).ConfigureAwait(false);
        return [.. response.Topics.Select(topic => new OperationResult<CreatedTopic>(
            new CreatedTopic(topic.Name, topic.TopicId, topic.NumPartitions, topic.ReplicationFactor), topic.ErrorCode, topic.ErrorMessage))];
    }

    /// <summary>Deletes topics by name.</summary>
    public async Task<IReadOnlyList<OperationResult<string>>> DeleteTopicsAsync(IEnumerable<string> names, CancellationToken cancellation = default)
    {
        var list = names.ToList();
        var response = await cluster.AtControllerAsync<DeleteTopicsResponse>(
            version => version >= 6
                ? new DeleteTopicsRequest { TimeoutMs = cluster.Options.RequestTimeoutMs, Topics = [.. list.Select(name => new DeleteTopicsRequest.DeleteTopicState { Name = name })] }
                : new DeleteTopicsRequest { TimeoutMs = cluster.Options.RequestTimeoutMs, TopicNames = list },
            answer => answer.Responses.Select(topic => topic.ErrorCode),
            cancellation).ConfigureAwait(false);
        return [.. response.Responses.Select(topic => new OperationResult<string>(topic.Name ?? "", topic.ErrorCode, topic.ErrorMessage))];
    }

    /// <summary>Increases the partition counts of topics.</summary>
    public async Task<IReadOnlyList<OperationResult<string>>> CreatePartitionsAsync(
        IEnumerable<NewPartitions> topics, bool validateOnly = false, CancellationToken cancellation = default)
    {
        var request = new CreatePartitionsRequest
        {
            TimeoutMs = cluster.Options.RequestTimeoutMs,
            ValidateOnly = validateOnly,
            Topics =
            [
                .. topics.Select(topic => new CreatePartitionsRequest.CreatePartitionsTopic
                {
                    Name = topic.Topic,
                    Count = topic.Total,
                    Assignments = topic.ReplicaAssignments?.Select(replicas => new CreatePartitionsRequest.CreatePartitionsAssignment { BrokerIds = [.. replicas] }).ToList(),
                }),
            ],
        };
        var response = await cluster.AtControllerAsync<CreatePartitionsResponse>(_ => request, answer => answer.Results.Select(topic => topic.ErrorCode), cancellation).ConfigureAwait(false);
        return [.. response.Results.Select(topic => new OperationResult<string>(topic.Name, topic.ErrorCode, topic.ErrorMessage))];
    }

    /// <summary>Returns all topics. Internal topics are excluded by default.</summary>
    public Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(bool includeInternal = false, CancellationToken cancellation = default) => cluster.RetryAsync<IReadOnlyList<TopicDescription>>(
        async token =>
        {
            var topics = await LoadTopicsAsync(null, token).ConfigureAwait(false);
            return topics.Values.Where(topic => includeInternal || !topic.IsInternal)
                .OrderBy(static topic => topic.Name, StringComparer.Ordinal).ToArray();
        },
        cancellation);

    /// <summary>
    /// Describes topics in the given order. An unknown topic has the error
    /// <see cref="ErrorCode.UnknownTopicOrPartition"/>.
    /// </summary>
    public Task<IReadOnlyList<TopicDescription>> DescribeTopicsAsync(IEnumerable<string> names, CancellationToken cancellation = default)
    {
        var list = names.ToList();
        return cluster.RetryAsync<IReadOnlyList<TopicDescription>>(
            async token =>
            {
                var topics = await LoadTopicsAsync(list, token).ConfigureAwait(false);
                return [.. list.Select(name => topics.TryGetValue(name, out var topic) ? topic : new TopicDescription(name, Guid.Empty, false, [], ErrorCode.UnknownTopicOrPartition))];
            },
            cancellation);
    }

    private async Task<IReadOnlyDictionary<string, TopicDescription>> LoadTopicsAsync(List<string>? names, CancellationToken cancellation)
    {
        var connection = await cluster.ConnectAnyAsync(cancellation).ConfigureAwait(false);
        var request = new MetadataRequest
        {
            AllowAutoTopicCreation = connection.Versions.Choose(ApiKey.Metadata) < 4,
            Topics = names is null ? null : [.. names.Select(name => new MetadataRequest.MetadataRequestTopic { Name = name })],
        };
        return ClusterSnapshot.From(await connection.SendAsync<MetadataResponse>(request, cancellation).ConfigureAwait(false)).Topics;
    }

    private static CreateTopicsRequest.CreatableTopic ToRequest(NewTopic topic) => new()
    {
        Name = topic.Name,
        NumPartitions = topic.Partitions,
        ReplicationFactor = topic.ReplicationFactor,
        Assignments = [.. (topic.ReplicaAssignments ?? new Dictionary<int, IReadOnlyList<int>>()).Select(partition =>
            new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = partition.Key, BrokerIds = [.. partition.Value] })],
        Configs = [.. topic.Configs.Select(config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Key, Value = config.Value })],
    };
}
