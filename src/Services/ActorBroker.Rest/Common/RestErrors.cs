using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Rest.Common;

/// <summary>Creates errors with Confluent's codes: an HTTP status, optionally followed by two digits.</summary>
internal static class RestErrors
{
    public const int TopicNotFound = 40401;
    public const int PartitionNotFound = 40402;
    public const int InstanceNotFound = 40403;
    public const int FormatMismatch = 40601;
    public const int NameInUse = 40902;
    public const int IllegalState = 40903;
    public const int InvalidConsumerConfig = 42204;
    public const int InvalidPayload = 42206;
    public const int InvalidBatch = 42208;

    public static ServiceException Create(int code, string message) =>
        new(code < 1000 ? code : code / 100, "REST_ERROR", message) { Code = code };

    public static ServiceException TooManyRecords(int limit) =>
        Create(413, $"The request has more than {limit} records (rest.max-records).");

    public static ServiceException From(Exception error) => error switch
    {
        ServiceException problem => problem,
        KafkaException { Error: ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge } =>
            Create(413, $"{error.Message.TrimEnd('.')}. Send less data, or raise the topic's max.message.bytes."),
        KafkaException failure => ServiceException.From(failure),
        JsonException => Create(400, $"Invalid JSON: {error.Message}"),
        _ => Create(500, error.Message),
    };

    public static int CodeOf(ServiceException problem) => problem.Code ?? problem switch
    {
        { Status: 401 } => 40101,
        { Status: 403 } => 40301,
        { InnerException: KafkaException { Error: ErrorCode.UnknownTopicOrPartition } } => TopicNotFound,
        _ => problem.Status,
    };

    public static void ThrowIfFailed(TopicDescription topic)
    {
        if (topic.Error == ErrorCode.UnknownTopicOrPartition)
        {
            throw Create(TopicNotFound, $"Topic {topic.Name} not found.");
        }

        KafkaException.ThrowIf(topic.Error, $"Failed to describe topic {topic.Name}: {topic.Error.Message()}");
    }

    public static int CheckPartition(TopicDescription topic, long partition) => partition >= 0 && partition < topic.Partitions.Count
        ? (int)partition
        : throw Create(
            PartitionNotFound, $"Partition {partition} not found. Topic {topic.Name} has partitions 0 to {topic.Partitions.Count - 1}.");
}
