using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Testing;

namespace ActorBroker.Mirroring.Tests.Switching;

/// <summary>What an operator and the applications do to a test cluster, through its Kafka port.</summary>
internal static class LinkOperator
{
    public static ClusterLinkRequest East { get; } = new(LinkedClusters.Link) { WaitMs = 200 };

    public static TopicPartition Orders { get; } = new("orders", 0);

    public static ClusterLinkRequest From(TestKafka source) => East.Set(ClusterLinkKeys.Source, source.BootstrapServers);

    public static ClusterLinkRequest Set(this ClusterLinkRequest request, string name, string? value) =>
        request with { Settings = new Dictionary<string, string?>(request.Settings?.AsEnumerable() ?? []) { [name] = value } };

    /// <summary>Starts two clusters. The target has mirrored the ten records of the topic "orders".</summary>
    public static async Task<LinkedClusters> MirrorOrdersAsync(int brokers = 1, string prefix = "")
    {
        var clusters = await LinkedClusters.StartAsync(
            static options => options.Topic("orders", 3).Config("mirroring.promote-quiet-period", "50ms"),
            options => options.Config("mirroring.promote-quiet-period", "50ms").Config("default.replication.factor", $"{brokers}")
                .Brokers = brokers);
        await clusters.ProduceAsync("orders", 10);
        await clusters.Target.CallAsync(
            ClusterLinkAction.Create, From(clusters.Source).Set(ClusterLinkKeys.Topics, ".*").Set(ClusterLinkKeys.Prefix, prefix));
        await clusters.CaughtUpAsync("orders", prefix);
        return clusters;
    }

    public static Task<ClusterLinkResult> CallAsync(this TestKafka cluster, ClusterLinkAction action, ClusterLinkRequest? request = null) =>
        cluster.Admin.Links.ChangeAsync(action, request ?? East);

    public static async Task<ClusterLinkResult> CompleteAsync(
        this TestKafka cluster, ClusterLinkAction action, ClusterLinkRequest? request = null)
    {
        ClusterLinkResult result = null!;
        await Eventually.Holds(
            async () => (result = await cluster.CallAsync(action, request)).Pending.Count == 0, $"{action} completes",
            () => string.Join('\n', result.Pending.Concat(result.Warnings)));
        return result;
    }

    public static async Task<MirrorTopicDescription> ExpectMirrorAsync(this TestKafka cluster, Func<MirrorTopicDescription, bool> condition)
    {
        MirrorTopicDescription topic = null!;
        await Eventually.Holds(
            async () => condition(topic = (await cluster.Admin.Links.DescribeAsync(East.Link))[0].Topics[0]), "the mirror is as expected",
            () => $"{topic.State}: {string.Join('\n', topic.Partitions)}");
        return topic;
    }

    public static async Task<long> WriteAsync(this TestKafka cluster, string value, string topic = "orders")
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.BootstrapServers });
        return (await producer.ProduceAsync(new ProducerRecord(topic, "key", value) { Partition = 0 })).Offset;
    }

    /// <summary>Leaves a transaction with one record open on the source, and waits until the record is mirrored.</summary>
    public static async Task<KafkaProducer> OpenTransactionAsync(this LinkedClusters clusters)
    {
        var producer = new KafkaProducer(
            new ProducerOptions { BootstrapServers = clusters.Source.BootstrapServers, TransactionalId = "t" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord("orders", "key", "in-transaction") { Partition = 0 });
        await clusters.CaughtUpAsync("orders");
        return producer;
    }

    /// <summary>Waits until the committed records after the first ten are the given "offset=value" pairs.</summary>
    public static Task ExpectTailAsync(this TestKafka cluster, string expected, string topic = "orders")
    {
        var found = "";
        return Eventually.Holds(
            async () => expected == (found = string.Join(' ', (await cluster.RecordsAsync(topic, committed: true)).Skip(10)
                .Select(static record => $"{record.Offset}={System.Text.Encoding.UTF8.GetString(record.Value!.Value.Span)}"))),
            $"{topic} ends with {expected}", () => found);
    }

    public static async Task FailsAsync(Task call, string message)
    {
        var error = await Assert.ThrowsAnyAsync<KafkaException>(() => call);
        Assert.True(error.Message.Contains(message, StringComparison.Ordinal), $"'{message}' is not in: {error.Message}");
    }
}
