using System.Text;
using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Model;

namespace ActorBroker.Testing.Tests;

public sealed class StartTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Records_come_back_from_a_cluster_in_memory(int brokers)
    {
        await using var kafka = await TestKafka.StartAsync(o =>
        {
            o.Brokers = brokers;
            o.Topic("orders", partitions: 2, replicationFactor: (short)brokers);
        });

        Assert.Equal(["one", "two"], await RoundTrip(kafka, null, "one", "two"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_of_another_house_talks_to_it(bool tls)
    {
        await using var kafka = await TestKafka.StartAsync(o => o.Topic("orders").Tls = tls);
        var settings = new Confluent.Kafka.ProducerConfig { BootstrapServers = kafka.BootstrapServers };
        if (tls)
        {
            (settings.SecurityProtocol, settings.SslCaPem) = (Confluent.Kafka.SecurityProtocol.Ssl, kafka.CertificatePem);
        }

        using var producer = new Confluent.Kafka.ProducerBuilder<Confluent.Kafka.Null, string>(settings).Build();

        var delivered = await producer.ProduceAsync("orders", new Confluent.Kafka.Message<Confluent.Kafka.Null, string> { Value = "one" });

        Assert.Equal(0, delivered.Offset.Value);
    }

    [Fact]
    public async Task Users_log_in_over_tls_and_have_the_rights_that_they_were_given()
    {
        await using var kafka = await TestKafka.StartAsync(o => o
            .User("admin", "a").User("alice", "b").Topic("orders")
            .Acl(new AclBinding(new AclResource(AclResourceType.Topic, "orders"), "User:alice", AclOperation.All))
            .Tls = true);

        Assert.Equal(["one"], await RoundTrip(kafka, "alice", "one"));
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("alice") });
        var refused = await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(new ProducerRecord("secrets", null, "x")));
        Assert.Equal(Protocol.ErrorCode.TopicAuthorizationFailed, refused.Error);
    }

    [Fact]
    public async Task Nodes_stand_in_their_racks()
    {
        await using var kafka = await TestKafka.StartAsync(o => (o.Brokers, o.Racks) = (3, ["a", "b"]));

        Assert.Equal(["a", "b", "a"], (await kafka.Admin.DescribeClusterAsync()).Brokers.Select(broker => broker.Rack));
    }

    [Fact]
    public async Task A_data_directory_keeps_its_records_for_the_next_cluster()
    {
        var directory = Scratch.Create("testing-");
        await using (var first = await TestKafka.StartAsync(o => o.Topic("orders").DataDirectory = directory.FullName))
        {
            await RoundTrip(first, null, "one");
        }

        await using var second = await TestKafka.StartAsync(o => o.DataDirectory = directory.FullName);

        Assert.Equal(["one", "two"], await RoundTrip(second, null, "two"));
    }

    [Fact]
    public async Task A_second_cluster_on_one_directory_is_told_so()
    {
        var directory = Scratch.Create("testing-").FullName;
        await using var first = await TestKafka.StartAsync(o => o.DataDirectory = directory);

        var refused = await Assert.ThrowsAsync<Storage.LogDirectoryException>(() => TestKafka.StartAsync(o => o.DataDirectory = directory));

        Assert.Contains("in use", refused.Message);
    }

    [Fact]
    public async Task Unknown_names_are_refused_with_the_nearest()
    {
        var topic = Assert.Throws<ArgumentException>(() => new TestKafkaOptions().Topic("orders", topicConfigs: ("retention.sm", "1")));
        var broker = await Assert.ThrowsAsync<OptionsException>(() => TestKafka.StartAsync(o => o.Config("log.retention.hous", "1")));

        Assert.Contains("did you mean 'retention.ms'", topic.Message);
        Assert.Contains("log.retention.hours", broker.Message);
    }

    /// <summary>Produces to the topic orders, and reads all that is in it.</summary>
    private static async Task<List<string?>> RoundTrip(TestKafka kafka, string? user, params string[] values)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf(user) });
        foreach (var value in values)
        {
            await producer.ProduceAsync(new ProducerRecord("orders", null, Encoding.UTF8.GetBytes(value), Partition: 0));
        }

        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf(user) });
        var partition = new TopicPartition("orders", 0);
        var end = (await consumer.EndOffsetsAsync([partition]))[partition];
        consumer.Assign([new KeyValuePair<TopicPartition, long>(partition, 0)]);
        var read = new List<string?>();
        while (read.Count < end)
        {
            read.Add((await consumer.ConsumeAsync(Eventually.Deadline))!.ValueText);
        }

        return read;
    }
}
