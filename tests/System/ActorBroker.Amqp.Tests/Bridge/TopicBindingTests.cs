using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Amqp.Tests.Bridge;

public sealed class TopicBindingTests(BridgeCluster cluster) : BridgeTest(cluster)
{
    [Fact]
    public async Task A_binding_routes_the_committed_records_that_follow_it_by_their_keys()
    {
        var topic = await Kafka.NewTopicAsync();
        await User.DeclareAsync(Queue);
        await ProduceAsync(Kafka, topic, ("eu.old", "before"));
        await User.Channel.QueueBindAsync(Queue, $"amq.kafka.{topic}", "eu.*");
        await ProduceAsync(Kafka, topic, ("eu.de", "a"), ("us.ny", "unmatched"));
        await using (
            var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = Kafka.BootstrapServers, TransactionalId = Queue }))
        {
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await producer.ProduceAsync(new ProducerRecord(topic, "eu.de", "aborted"));
            await User.Channel.QueueBindAsync(Queue, $"amq.kafka.{topic}", "#");
            await producer.AbortTransactionAsync();
        }

        await ProduceAsync(Kafka, topic, ("eu.fr", "b"), ("us.ny", "c"));

        Assert.Equal(
            [("a", "eu.de", false), ("b", "eu.fr", false), ("c", "us.ny", false)],
            (await User.TakeAsync(Queue, 3))
                .Select(static message => (QueueUser.TextOf(message), message.RoutingKey, message.Redelivered)));
        Assert.Equal(1, await CountFeedGroupsAsync(topic));
        await User.Channel.QueueDeleteAsync(Queue);
        await Eventually.Holds(async () => await CountFeedGroupsAsync(topic) == 0);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Headers_keep_their_types_through_a_topic_and_a_loop_ends()
    {
        var topic = await Kafka.NewTopicAsync();
        await User.DeclareAsync(Queue);
        await User.Channel.ExchangeDeclareAsync(Queue, ExchangeType.Fanout);
        await User.Channel.QueueBindAsync(Queue, Queue, "");
        await User.Channel.ExchangeBindAsync(Queue, $"amq.kafka.{topic}", "#");
        await User.Channel.ExchangeBindAsync($"amq.kafka.{topic}", Queue, "");
        var headers = new Dictionary<string, object?> { ["count"] = 7, ["flag"] = true, ["name"] = "tea", ["price"] = 1.5m };

        await User.SendAsync($"amq.kafka.{topic}", "key", "body", new() { Headers = headers, CorrelationId = "42" });

        var message = Assert.Single(await User.TakeAsync(Queue));
        Assert.Equal(($"amq.kafka.{topic}", "42"), (message.Exchange, message.BasicProperties.CorrelationId));
        Assert.Equal(headers, message.BasicProperties.Headers!.ToDictionary(
            static header => header.Key, static header => header.Value is byte[] text ? Encoding.UTF8.GetString(text) : header.Value));

        // The feed has confirmed everything for the first record when the second arrives.
        await ProduceAsync(Kafka, topic, ("key", "next"));
        Assert.Equal("next", await User.TakeTextAsync(Queue));
        var records = await Kafka.RecordsAsync(topic);
        Assert.Equal([("key", "body"), ("key", "next")], records.Select(static record => (record.KeyText, record.ValueText)));
        Assert.Equal("7", Encoding.UTF8.GetString(records[0].Headers.Single(static header => header.Key == "count").Value!.Value.Span));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_full_queue_holds_its_feed_back_in_order_and_lost_records_are_reported()
    {
        var topic = await Kafka.NewTopicAsync();
        await User.DeclareAsync(Queue, ("x-max-length", 1), ("x-overflow", "reject-publish"));
        await User.Channel.QueueBindAsync(Queue, $"amq.kafka.{topic}", "#");
        await ProduceAsync(Kafka, topic, ("k", "a"), ("k", "b"), ("k", "c"));
        await ExpectProblemAsync(Kafka, $"feed from topic {topic} ", "is full");

        // These exceed what the feed reads ahead.
        await ProduceAsync(Kafka, topic, [.. Enumerable.Repeat(("k", new string('x', 900_000)), 8)]);
        await Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(topic, 0)] = 11 });
        Assert.Equal("a b c", await User.TakeTextAsync(Queue, 3));
        await ProduceAsync(Kafka, topic, ("k", "d"));

        await Eventually.Holds(async () => await User.TakeTextAsync(Queue) == "d");
        await ExpectProblemAsync(Kafka, $"feed from topic {topic} ", "has lost records");
    }

    [Fact]
    public async Task Schema_validation_rejects_a_publish_to_a_topic_and_to_a_queue()
    {
        const string Setting = "confluent.value.schema.validation";
        var topic = await Kafka.NewTopicAsync(configs: new Dictionary<string, string?> { [Setting] = "true" });
        await Assert.ThrowsAsync<PublishException>(() => User.SendAsync($"amq.kafka.{topic}", "k", "not framed"));
        Assert.Empty(await Kafka.RecordsAsync(topic));

        await User.DeclareAsync(Queue);
        await ConfigureAsync(ConfigResource.Topic(Topic), Setting, "true");
        await Eventually.Holds(async () => await Xunit.Record.ExceptionAsync(() => User.PublishAsync(Queue, "plain")) is PublishException);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Topics_are_read_and_written_under_the_ACLs_of_the_user_who_bound_them()
    {
        var read = new AclBinding(new(AclResourceType.Topic, "orders"), "User:alice", AclOperation.Read);
        await using var kafka = await TestKafka.StartAsync(options => options.Topic("orders").User("root", "root").User("alice", "alice")
            .User("bob", "bob").Acl(read).Acl(new(new(AclResourceType.Topic, "queue.jobs"), "User:alice", AclOperation.All))
            .Acl(new(new(AclResourceType.Topic, "*"), "User:bob", AclOperation.All)).Amqp = true);
        await using var root = await QueueUser.ConnectAsync(kafka, "root");
        await using var alice = await QueueUser.ConnectAsync(kafka, "alice");
        await using var bob = await QueueUser.ConnectAsync(kafka, "bob");
        await alice.DeclareAsync("jobs");
        await alice.Channel.QueueBindAsync("jobs", "amq.kafka.orders", "#");
        await root.SendAsync("amq.kafka.orders", "k", "allowed");
        Assert.Equal("allowed", await alice.TakeTextAsync("jobs"));

        await kafka.Admin.Acls.DeleteAsync([AclFilter.Of(read)]);
        await root.SendAsync("amq.kafka.orders", "k", "denied");
        await ExpectProblemAsync(kafka, "feed from topic orders ", "not authorized");
        Assert.Equal(0, await alice.CountAsync("jobs"));
        await kafka.Admin.Acls.CreateAsync([read]);
        Assert.Equal("denied", await alice.TakeTextAsync("jobs"));

        await Assert.ThrowsAnyAsync<RabbitMQClientException>(() => alice.SendAsync("amq.kafka.orders", "k", "forbidden"));
        Assert.Equal(2, (await kafka.RecordsAsync("orders")).Count);

        // A writer of a delay topic could reach any exchange.
        await using var admin =
            new KafkaAdmin(new ClientOptions { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("bob") });
        Assert.False((await admin.CreateTopicsAsync([new NewTopic("_actorbroker-queues-delay-5", 1)]))[0].Succeeded);
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("_actorbroker-queues-delay-5", 1)]))[0].ThrowIfFailed();
        await Assert.ThrowsAnyAsync<RabbitMQClientException>(() => bob.SendAsync("amq.kafka._actorbroker-queues-delay-5", "k", "forged"));
        Assert.Empty(await kafka.RecordsAsync("_actorbroker-queues-delay-5"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_feed_resumes_after_a_failover_and_flags_what_it_repeats()
    {
        await using var three =
            await TestKafka.StartAsync(static options => (options.Topic("orders", 2, 3).Brokers, options.Amqp) = (3, true));
        var leader = (await three.Admin.DescribeTopicsAsync(["orders"]))[0].Partitions[0].Leader;
        await using var user = await QueueUser.ConnectAsync(three, node: leader % 3);
        await user.DeclareAsync("jobs");
        await user.DeclareAsync("full", ("x-max-length", 0), ("x-overflow", "reject-publish"));
        await user.Channel.ExchangeDeclareAsync("events", ExchangeType.Fanout, durable: true);
        await user.Channel.QueueBindAsync("jobs", "events", "");
        await user.Channel.QueueBindAsync("full", "events", "");
        await user.Channel.ExchangeBindAsync("events", "amq.kafka.orders", "#");

        // The full queue keeps the first record unconfirmed.
        await ProduceAsync(three, "orders", ("k", "a"));
        await Eventually.Holds(async () => await user.CountAsync("jobs") == 1);
        await three.Nodes[leader - 1].KillAsync();
        await user.Channel.QueueUnbindAsync("full", "events", "");
        await ProduceAsync(three, "orders", ("k", "b"));

        var messages = await user.TakeAsync("jobs", 3);
        Assert.Equal(["a", "a", "b"], messages.Select(QueueUser.TextOf));
        Assert.True(messages[1].Redelivered);
    }

    private static Task ExpectProblemAsync(TestKafka kafka, params string[] parts) => Eventually.Holds(
        () => kafka.Nodes[0].ServiceProblems.Any(problem => parts.All(part => problem.Contains(part, StringComparison.Ordinal))),
        details: () => string.Join('\n', kafka.Nodes[0].ServiceProblems));

    private async Task<int> CountFeedGroupsAsync(string topic) =>
        (await Task.WhenAll((await Kafka.Admin.ListGroupsAsync()).Select(group => Kafka.Admin.ListGroupOffsetsAsync(group.GroupId))))
        .Count(offsets => offsets.Any(offset => offset.Partition.Topic == topic));
}
