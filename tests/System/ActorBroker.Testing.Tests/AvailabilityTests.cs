using System.Net;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Testing.Tests;

/// <summary>Three nodes lose their majority, one link, or contact with one node.</summary>
public sealed class AvailabilityTests : IAsyncLifetime
{
    private const string Replicated = "replicated";
    private const string Unreplicated = "unreplicated";

    private TestKafka kafka = null!;

    public async Task InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(static o => o
            .Topic(Replicated, partitions: 3, replicationFactor: 3).Topic(Unreplicated, partitions: 3, replicationFactor: 1)
            .Config("offsets.commit.timeout.ms", "500").Config("cluster.membership.answer-timeout", "2s").Brokers = 3);
        await ProduceAsync(kafka.Nodes[0], Replicated, 0, 1, 2);
    }

    public async Task DisposeAsync() => await kafka.DisposeAsync();

    [Fact]
    public async Task The_survivor_of_a_lost_majority_keeps_serving_and_recovers_without_a_restart()
    {
        var committed = new TopicPartition(Replicated, 0);
        await using var consumer = new KafkaConsumer(
            new ConsumerOptions { BootstrapServers = kafka.BootstrapServers, GroupId = "g", EnableAutoCommit = false });
        await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [committed] = new(1) });
        var survivor = kafka.Nodes[(await kafka.Admin.DescribeGroupsAsync(["g"]))[0].Coordinator.NodeId - 1];
        var others = kafka.Nodes.Where(node => node != survivor).ToList();
        using var connection = Connect(survivor);

        await Task.WhenAll(others.Select(static node => node.KillAsync()));

        Assert.Equal(1, (await consumer.CommittedAsync([committed]))[committed].Offset);
        await ProduceAsync(survivor, Unreplicated, LedBy(survivor, Unreplicated));
        Assert.Single(BrokerCalls.ReadToEnd(connection, Replicated, LedBy(survivor, Replicated), 0));

        await others[0].StartAsync().WaitAsync(Eventually.Deadline);

        await ProduceAsync(survivor, Replicated, 0, 1, 2);
        Assert.Single(BrokerCalls.ReadToEnd(connection, Unreplicated, LedBy(survivor, Unreplicated), 0));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Two_controllers_are_diagnosed()
    {
        const string warning = "the cluster has two controllers, so it has no majority if either fails";
        Assert.DoesNotContain(warning, await DiagnoseAsync(kafka.Nodes[0]));
        await Eventually.Holds(async () => (await kafka.Admin.DescribeQuorumAsync()).Voters.Count == 3);
        var quorum = await kafka.Admin.DescribeQuorumAsync();

        await kafka.Admin.RemoveVoterAsync(quorum.Voters.First(voter => voter.NodeId != quorum.LeaderId));

        await Eventually.Holds(async () => (await DiagnoseAsync(kafka.Nodes[0])).Contains(warning));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_advice_for_a_lost_broker_covers_a_lost_disk()
    {
        await kafka.Nodes[2].KillAsync();
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = AddressOf(kafka.Nodes[0]) });

        await Eventually.Holds(async () =>
            new ClusterHealth(admin, await admin.DescribeClusterAsync(), await admin.DescribeTopicsAsync([Replicated]), []).Replicas()
                .Any(static finding => finding.What.StartsWith("broker 3 is down", StringComparison.Ordinal)
                    && finding.Advice.Contains("an empty data directory if its disk is lost", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 3)]
    [Trait("Category", "Slow")]
    public async Task A_cut_link_costs_one_broker_and_is_diagnosed_until_it_heals(int first, int second)
    {
        var witness = kafka.Nodes.Single(node => node.Id != first && node.Id != second);
        await Eventually.Holds(() => ActiveEpochs(witness).Count == 3);
        var before = ActiveEpochs(witness);

        var cut = kafka.Faults.CutLink(first, second);

        await Eventually.Holds(() => ActiveEpochs(witness).Count == 2);
        await Eventually.Holds(async () => (await DiagnoseAsync(witness)).Any(finding =>
            finding.Contains($"node {first}", StringComparison.Ordinal) && finding.Contains($"node {second}", StringComparison.Ordinal)));
        await ProduceAsync(witness, Replicated, 0, 1, 2);

        cut.Stop();

        await Eventually.Holds(() => ActiveEpochs(witness).Count == 3);
        Assert.Single(ActiveEpochs(witness).Except(before));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_isolated_leader_disconnects_waiting_clients_but_still_serves_reads()
    {
        var isolated = kafka.Nodes[2];
        var partition = LedBy(isolated, Replicated);
        using var waiting = Connect(isolated);

        kafka.Faults.Partition([isolated.Id]);

        await Eventually.Holds(() => !CanFetch(waiting, partition, offset: 1));
        await Eventually.Holds(() =>
        {
            using var returning = Connect(isolated);
            return CanFetch(returning, partition, offset: 0);
        });
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_librdkafka_producer_that_knows_only_an_isolated_leader_finds_the_new_one()
    {
        var isolated = kafka.Nodes[2];
        var partition = new Confluent.Kafka.TopicPartition(Replicated, LedBy(isolated, Replicated));
        using var producer = new Confluent.Kafka.ProducerBuilder<string, string>(
            new Confluent.Kafka.ProducerConfig { BootstrapServers = AddressOf(isolated), MessageTimeoutMs = 25_000 }).Build();
        await producer.ProduceAsync(partition, new() { Value = "before" });

        kafka.Faults.Partition([isolated.Id]);

        Assert.Equal(Confluent.Kafka.PersistenceStatus.Persisted, (await producer.ProduceAsync(partition, new() { Value = "after" })).Status);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_isolated_coordinator_does_not_keep_producers_retrying_a_pending_transaction()
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, TransactionalId = "t" });
        await producer.InitTransactionsAsync();
        var coordinator = kafka.Nodes[(await kafka.Admin.DescribeTopicsAsync([TopicName.TransactionState]))[0].Partitions[0].Leader - 1];
        var request = new InitProducerIdRequest { TransactionalId = "t", TransactionTimeoutMs = 60_000 };
        using var pending = Connect(coordinator);

        kafka.Faults.Partition([coordinator.Id]);
        pending.Send(request, 4);
        await Eventually.Holds(() => global::Xunit.Record.Exception(() => pending.ReceiveFrame()) is IOException);

        ErrorCode? error = null;
        await Eventually.Holds(() =>
        {
            using var returning = Connect(coordinator);
            return global::Xunit.Record.Exception(() => error = returning.Call<InitProducerIdResponse>(request, 4).ErrorCode) is null;
        });
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, error);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_leaves_when_one_voter_quarantines_it_and_the_other_does_not_respond()
    {
        static Akka.Actor.Address AddressIn(TestNode node) => Akka.Cluster.Cluster.Get(node.Actors!).SelfAddress;
        var actors = kafka.Nodes[2].Actors!;
        kafka.Faults.Pause(3, isMissed: false);

        actors.EventStream.Publish(new Akka.Remote.ThisActorSystemQuarantinedEvent(AddressIn(kafka.Nodes[2]), AddressIn(kafka.Nodes[0])));

        await Eventually.Holds(() => Akka.Actor.CoordinatedShutdown.Get(actors).ShutdownReason is not null);
    }

    private static bool CanFetch(WireConnection connection, int partition, long offset)
    {
        try
        {
            return BrokerCalls.Fetch(connection, Replicated, partition, offset, maxBytes: 1024).ErrorCode == ErrorCode.None;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static async Task<IEnumerable<string>> DiagnoseAsync(TestNode node)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = AddressOf(node) });
        var health = new ClusterHealth(admin, await admin.DescribeClusterAsync(), [], []);
        return (await health.ControllersAsync(TimeProvider.System, default)).Select(static finding => finding.What);
    }

    private static async Task ProduceAsync(TestNode bootstrap, string topic, params int[] partitions)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = AddressOf(bootstrap) });
        await Task.WhenAll(partitions.Select(index => producer.ProduceAsync(new ProducerRecord(topic, null, "v"u8.ToArray(), Partition: index))));
    }

    private static List<BrokerEpoch> ActiveEpochs(TestNode node) =>
        [.. node.Image!.Brokers.Values.Where(static broker => broker.IsActive).Select(static broker => broker.Epoch)];

    private static int LedBy(TestNode node, string topic) =>
        node.Image!.FindTopic(topic)!.Partitions.First(partition => partition.Leader.Value == node.Id).Index;

    private static string AddressOf(TestNode node) => $"127.0.0.1:{node.Port}";

    private static WireConnection Connect(TestNode node) => new(new IPEndPoint(IPAddress.Loopback, node.Port));
}
