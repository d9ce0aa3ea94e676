using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeProducers, version 0 (KIP-664): the producers that a partition remembers, with their open transactions. Any replica answers, by what it has itself. Errors, by partition: UNKNOWN_TOPIC_OR_PARTITION,
/// NOT_LEADER_OR_FOLLOWER where there is no replica, KAFKA_STORAGE_ERROR.
/// </summary>
public sealed class DescribeProducersHandler(Broker broker) : AsyncApiHandler<DescribeProducersRequest>(DescribeProducersRequest.MinVersion, DescribeProducersRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.Read, ResourceType.Topic)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DescribeProducersRequest request)
    {
        var response = new DescribeProducersResponse();
        foreach (var topic in request.Topics)
        {
            var refusal = context.Check(AclOperation.Read, Resource.Topic(topic.Name));
            var partitions = await Task.WhenAll(topic.PartitionIndexes.Select(index => Describe(topic.Name, index, refusal))).ConfigureAwait(false);
            response.Topics.Add(new() { Name = topic.Name, Partitions = [.. partitions] });
        }

        return response;
    }

    private async Task<DescribeProducersResponse.PartitionResponse> Describe(string topic, int index, ErrorCode refusal)
    {
        var error = refusal;
        Partition? partition = null;
        if (error == ErrorCode.None)
        {
            error = broker.FindReplica(topic, index, LeaderEpoch.Unknown, out partition);
        }

        if (error != ErrorCode.None)
        {
            return new() { PartitionIndex = index, ErrorCode = error };
        }

        var described = await partition!.DescribeProducersAsync().ConfigureAwait(false);
        return new()
        {
            PartitionIndex = index,
            ErrorCode = described.Error.ToErrorCode(),
            ActiveProducers = [.. described.Producers.Select(static producer => new DescribeProducersResponse.ProducerState
            {
                ProducerId = producer.Id.Value,
                ProducerEpoch = producer.Epoch.Value,
                LastSequence = producer.LastSequence,
                LastTimestamp = producer.LastTimestampMs,
                CoordinatorEpoch = producer.CoordinatorEpoch,
                CurrentTxnStartOffset = producer.TransactionFirstOffset.Value,
            })],
        };
    }
}
