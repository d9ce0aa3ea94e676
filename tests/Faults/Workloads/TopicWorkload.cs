using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>A workload whose messages end up in a topic with a partition for each node. By default it uses Kafka clients.</summary>
internal abstract class TopicWorkload(ProcessCluster cluster, string name) : NodeWorkload(cluster, name)
{
    /// <summary>Gets the offset at which each partition's receiver continues.</summary>
    protected long[] NextOffsets { get; } = new long[cluster.Nodes.Count];

    protected virtual string InputTopic => Name;

    public override Task CreateAsync() => CreateTopicAsync(Name);

    public override async Task<IEnumerable<(string Id, long? Offset)>?> ReadStoredAsync() =>
        (await Cluster.Client.ConsumeAsync(Name, OnAudited, awaitsMarkers: true)).Select(record => (IdOf(record), (long?)record.Offset));

    protected Task CreateTopicAsync(string topic, Dictionary<string, string?>? configs = null) =>
        Cluster.Client.CreateTopicAsync(topic, configs, Cluster.Nodes.Count);

    protected virtual string IdOf(ConsumeResult record) => record.ValueText!;

    /// <summary>Checks a record's content beyond its id.</summary>
    protected virtual void OnDelivered(ConsumeResult record)
    {
    }

    protected virtual KafkaProducer CreateProducer() => new(ProducerOptions.FromProperties(Cluster.ClientProperties));

    protected ProducerRecord RecordOf(int node, string id) => new(InputTopic, id, id) { Partition = node - 1 };

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var producer = CreateProducer();
        await SendEachAsync(node, ProduceAsync, stop);

        async Task ProduceAsync(string id)
        {
            var result = await producer.ProduceAsync(RecordOf(node, id), CancellationToken.None);
            History.Acknowledge(id, InputTopic == Name ? result.Offset : null);
        }
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var consumer = CreateConsumer();
        await ConsumeAsync(consumer, node - 1, long.MaxValue, stop);
    }

    protected KafkaConsumer CreateConsumer() =>
        new(ConsumerOptions.FromProperties([.. Cluster.ClientProperties, new("isolation.level", "read_committed")]));

    /// <summary>Fetches a partition's next records, up to but excluding the offset <paramref name="end"/>.</summary>
    protected async Task ConsumeAsync(KafkaConsumer consumer, int index, long end, CancellationToken stop)
    {
        consumer.Assign([KeyValuePair.Create(new TopicPartition(Name, index), NextOffsets[index])]);
        while (NextOffsets[index] < end)
        {
            var record = await consumer.ConsumeAsync(stop);
            History.Deliver(IdOf(record));
            OnDelivered(record);
            NextOffsets[index] = record.Offset + 1;
        }
    }
}
