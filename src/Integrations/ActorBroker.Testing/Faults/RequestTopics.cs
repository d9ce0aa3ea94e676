using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Testing;

/// <summary>Finds out what a request is about.</summary>
internal static class RequestTopics
{
    private const int WholeTopic = -1;

    private static readonly HashSet<ApiKey> Known =
    [
        ApiKey.Produce, ApiKey.Fetch, ApiKey.ListOffsets, ApiKey.Metadata, ApiKey.OffsetCommit, ApiKey.TxnOffsetCommit, ApiKey.AddPartitionsToTxn, ApiKey.CreateTopics, ApiKey.DeleteTopics,
    ];

    /// <summary>Whether requests of the API name topics in a way that is read here.</summary>
    public static bool IsKnown(ApiKey api) => Known.Contains(api);

    /// <param name="image">Has the names of topics that are named by their ids.</param>
    public static IReadOnlyList<TopicPartition> Of(IApiRequest request, ClusterImage? image)
    {
        string NameOf(string? name, Guid id) => !string.IsNullOrEmpty(name) ? name : image?.TopicNames.GetValueOrDefault(new TopicId(id)) ?? id.ToString();

        return request switch
        {
            ProduceRequest produce => [.. produce.TopicData.SelectMany(topic => topic.PartitionData.Select(partition => new TopicPartition(NameOf(topic.Name, topic.TopicId), partition.Index)))],
            FetchRequest fetch => [.. fetch.Topics.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(NameOf(topic.Topic, topic.TopicId), partition.Partition)))],
            ListOffsetsRequest offsets => [.. offsets.Topics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.PartitionIndex)))],
            OffsetCommitRequest commit => [.. commit.Topics.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(NameOf(topic.Name, topic.TopicId), partition.PartitionIndex)))],
            TxnOffsetCommitRequest commit => [.. commit.Topics.SelectMany(topic =>
                topic.Partitions.Select(partition => new TopicPartition(NameOf(topic.Name, topic.TopicId), partition.PartitionIndex)))],
            AddPartitionsToTxnRequest added => [.. added.V3AndBelowTopics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition)))],
            MetadataRequest { Topics: { } topics } => [.. topics.Select(topic => new TopicPartition(NameOf(topic.Name, topic.TopicId), WholeTopic))],
            CreateTopicsRequest create => [.. create.Topics.Select(static topic => new TopicPartition(topic.Name, WholeTopic))],
            DeleteTopicsRequest delete => [.. delete.Topics.Select(topic => NameOf(topic.Name, topic.TopicId)).Concat(delete.TopicNames).Select(static name => new TopicPartition(name, WholeTopic))],
            _ => [],
        };
    }
}
