using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Testing;

/// <summary>Answers that say nothing but an error, each where clients look for it.</summary>
internal static class ErrorAnswers
{
    private const short FirstWithCoordinators = 4;
    private const short FirstWithGroups = 8;

    /// <summary>Those with an error for each part alone.</summary>
    private static readonly HashSet<ApiKey> OfParts =
        [ApiKey.Produce, ApiKey.ListOffsets, ApiKey.OffsetCommit, ApiKey.TxnOffsetCommit, ApiKey.CreateTopics, ApiKey.DeleteTopics];

    /// <summary>Whether there is such an answer of the API. Metadata has none: a client that learns of no node can do nothing more.</summary>
    public static bool Has(ApiKey api) => api != ApiKey.Metadata && (OfParts.Contains(api) || ApiCatalog.CreateResponse(api) is IErrorResponse);

    /// <summary>Null when the client expects no answer.</summary>
    public static IApiResponse? Of(IApiRequest request, short version, ErrorCode error)
    {
        switch (request)
        {
            case ProduceRequest { Acks: 0 }:
                return null;
            case ProduceRequest produce:
                return new ProduceResponse
                {
                    Responses = [.. produce.TopicData.Select(topic => new ProduceResponse.TopicProduceResponse
                    {
                        Name = topic.Name,
                        TopicId = topic.TopicId,
                        PartitionResponses = [.. topic.PartitionData.Select(partition => new ProduceResponse.PartitionProduceResponse { Index = partition.Index, ErrorCode = error, BaseOffset = -1 })],
                    })],
                };
            case FetchRequest { Topics.Count: > 0 } fetch:
                return new FetchResponse
                {
                    Responses = [.. fetch.Topics.Select(topic => new FetchResponse.FetchableTopicResponse
                    {
                        Topic = topic.Topic,
                        TopicId = topic.TopicId,
                        Partitions = [.. topic.Partitions.Select(partition => new FetchResponse.PartitionData { PartitionIndex = partition.Partition, ErrorCode = error, HighWatermark = -1 })],
                    })],
                };
            case ListOffsetsRequest offsets:
                return new ListOffsetsResponse
                {
                    Topics = [.. offsets.Topics.Select(topic => new ListOffsetsResponse.ListOffsetsTopicResponse
                    {
                        Name = topic.Name,
                        Partitions = [.. topic.Partitions.Select(partition => new ListOffsetsResponse.ListOffsetsPartitionResponse { PartitionIndex = partition.PartitionIndex, ErrorCode = error })],
                    })],
                };
            case OffsetCommitRequest commit:
                return new OffsetCommitResponse
                {
                    Topics = [.. commit.Topics.Select(topic => new OffsetCommitResponse.OffsetCommitResponseTopic
                    {
                        Name = topic.Name,
                        TopicId = topic.TopicId,
                        Partitions = [.. topic.Partitions.Select(partition => new OffsetCommitResponse.OffsetCommitResponsePartition { PartitionIndex = partition.PartitionIndex, ErrorCode = error })],
                    })],
                };
            case TxnOffsetCommitRequest commit:
                return new TxnOffsetCommitResponse
                {
                    Topics = [.. commit.Topics.Select(topic => new TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic
                    {
                        Name = topic.Name,
                        TopicId = topic.TopicId,
                        Partitions = [.. topic.Partitions.Select(partition => new TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition { PartitionIndex = partition.PartitionIndex, ErrorCode = error })],
                    })],
                };
            default:
                return OfWhole(request, version, error);
        }
    }

    private static IApiResponse OfWhole(IApiRequest request, short version, ErrorCode error)
    {
        switch (request)
        {
            case CreateTopicsRequest create:
                return new CreateTopicsResponse { Topics = [.. create.Topics.Select(topic => new CreateTopicsResponse.CreatableTopicResult { Name = topic.Name, ErrorCode = error })] };
            case DeleteTopicsRequest delete:
                return new DeleteTopicsResponse
                {
                    Responses =
                    [
                        .. delete.Topics.Select(topic => new DeleteTopicsResponse.DeletableTopicResult { Name = topic.Name, TopicId = topic.TopicId, ErrorCode = error }),
                        .. delete.TopicNames.Select(name => new DeleteTopicsResponse.DeletableTopicResult { Name = name, ErrorCode = error }),
                    ],
                };
            case FindCoordinatorRequest find when version >= FirstWithCoordinators:
                return new FindCoordinatorResponse { Coordinators = [.. find.CoordinatorKeys.Select(key => new FindCoordinatorResponse.Coordinator { Key = key, NodeId = -1, Port = -1, ErrorCode = error })] };
            case OffsetFetchRequest fetch when version >= FirstWithGroups:
                return new OffsetFetchResponse { Groups = [.. fetch.Groups.Select(group => new OffsetFetchResponse.OffsetFetchResponseGroup { GroupId = group.GroupId, ErrorCode = error })] };
            case AddPartitionsToTxnRequest { V3AndBelowTopics.Count: > 0 } added:
                return new AddPartitionsToTxnResponse
                {
                    ResultsByTopicV3AndBelow = [.. added.V3AndBelowTopics.Select(topic => new AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult
                    {
                        Name = topic.Name,
                        ResultsByPartition = [.. topic.Partitions.Select(partition => new AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult { PartitionIndex = partition, PartitionErrorCode = error })],
                    })],
                };
            default:
                var response = (IErrorResponse)ApiCatalog.CreateResponse(request.ApiKey);
                response.ErrorCode = error;
                return response;
        }
    }
}
