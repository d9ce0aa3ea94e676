using ActorBroker.Protocol.Messages;

namespace ActorBroker.Server.Producing;

/// <summary>
/// A partition has one place in a produce response, so it can have only one in the request. Of a client that names one twice Kafka takes the last batches and answers for these;
/// the others are neither appended nor acknowledged.
/// </summary>
internal static class RepeatedPartitions
{
    /// <summary>Leaves each partition its last batches. Nearly every request stays as it is.</summary>
    public static void Remove(ProduceRequest request)
    {
        if (request.TopicData is [{ PartitionData.Count: 1 }])
        {
            return;
        }

        var seen = new HashSet<(string Topic, Guid Id, int Partition)>();
        if (!request.TopicData.Exists(topic => topic.PartitionData.Exists(data => !seen.Add((topic.Name, topic.TopicId, data.Index)))))
        {
            return;
        }

        request.TopicData = [.. request.TopicData.GroupBy(topic => (topic.Name, topic.TopicId)).Select(same => new ProduceRequest.TopicProduceData
        {
            Name = same.Key.Name,
            TopicId = same.Key.TopicId,
            PartitionData = [.. same.SelectMany(topic => topic.PartitionData).GroupBy(data => data.Index).Select(data => data.Last())],
        })];
    }
}
