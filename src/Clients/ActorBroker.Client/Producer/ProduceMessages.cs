using ActorBroker.Model;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Puts batches into requests, and finds their answers. Used by one thread at a time.</summary>
internal sealed class ProduceMessages
{
    private readonly ProduceRequest request;

    /// <summary>What a request with a single batch is made of.</summary>
    private readonly ProduceRequest.TopicProduceData onlyTopic;
    private readonly ProduceRequest.PartitionProduceData onlyPartition = new();

    public ProduceMessages(ProducerOptions options)
    {
        request = new ProduceRequest { TransactionalId = options.TransactionalId, Acks = (short)options.Acks, TimeoutMs = options.RequestTimeoutMs };
        onlyTopic = new ProduceRequest.TopicProduceData { PartitionData = [onlyPartition] };
    }

    /// <summary>The request counts until the next one is made: it is written before somebody else gets the turn.</summary>
    public ProduceRequest RequestFor(List<ProducerBatch> batches)
    {
        request.TopicData.Clear();
        if (batches.Count == 1)
        {
            batches[0].Retain();
            (onlyPartition.Index, onlyPartition.Records) = (batches[0].Partition.Partition, batches[0]);
            onlyTopic.Name = batches[0].Partition.Topic;
            request.TopicData.Add(onlyTopic);
            return request;
        }

        foreach (var batch in batches)
        {
            ProduceRequest.TopicProduceData? topic = null;
            foreach (var known in request.TopicData)
            {
                topic = known.Name == batch.Partition.Topic ? known : topic;
            }

            if (topic is null)
            {
                request.TopicData.Add(topic = new ProduceRequest.TopicProduceData { Name = batch.Partition.Topic });
            }

            batch.Retain();
            topic.PartitionData.Add(new ProduceRequest.PartitionProduceData { Index = batch.Partition.Partition, Records = batch });
        }

        return request;
    }

    /// <summary>Null when the broker left it out.</summary>
    public static ProduceResponse.PartitionProduceResponse? AnswerFor(TopicPartition partition, ProduceResponse response)
    {
        foreach (var topic in response.Responses)
        {
            foreach (var answer in topic.PartitionResponses)
            {
                if (answer.Index == partition.Partition && topic.Name == partition.Topic)
                {
                    return answer;
                }
            }
        }

        return null;
    }
}
