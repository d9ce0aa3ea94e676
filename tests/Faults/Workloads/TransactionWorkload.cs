using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>Producers that abort and commit alternately. The checker reports a delivered record of an aborted transaction.</summary>
internal sealed class TransactionWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "transactions")
{
    public override bool FollowsLeaders => true;

    protected override Promise Promise => Promise.ExactlyOnce with { Order = Order.Acknowledged };

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var producer = new KafkaProducer(
            ProducerOptions.FromProperties([.. Cluster.ClientProperties, new("transactional.id", $"{Name}-{node}")]));
        await producer.InitTransactionsAsync(stop);
        await SendEachAsync(node, AbortAndCommitAsync, stop);

        async Task AbortAndCommitAsync(string id)
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(RecordOf(node, $"aborted-{id}"), stop);
            await producer.AbortTransactionAsync(stop);
            producer.BeginTransaction();
            await producer.ProduceAsync(RecordOf(node, id), stop);
            await producer.CommitTransactionAsync(stop);
        }
    }
}
