using ActorBroker.Model;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Sends DescribeLogDirs to one broker.</summary>
internal static class LogDirDescriber
{
    /// <param name="partitions">Null for all.</param>
    public static async Task<IReadOnlyList<LogDirDescription>> DescribeAsync(
        BrokerConnection connection, int broker, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken cancellation)
    {
        var request = new DescribeLogDirsRequest
        {
            Topics = partitions?.GroupBy(static one => one.Topic).Select(static topic => new DescribeLogDirsRequest.DescribableLogDirTopic
            {
                Topic = topic.Key,
                Partitions = [.. topic.Select(static one => one.Partition)],
            }).ToList(),
        };
        var response = await connection.SendAsync<DescribeLogDirsResponse>(request, cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode);
        return
        [
            .. from dir in response.Results
               let replicas =
                   from topic in dir.Topics
                   from one in topic.Partitions
                   select new ReplicaLogSize(new(topic.Name, one.PartitionIndex), one.PartitionSize, one.OffsetLag, one.IsFutureKey)
               select new LogDirDescription(broker, dir.LogDir, dir.ErrorCode, dir.TotalBytes, dir.UsableBytes, [.. replicas])
               {
                   IsCordoned = dir.IsCordoned,
               },
        ];
    }
}
