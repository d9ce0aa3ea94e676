using ActorBroker.Records;

namespace ActorBroker.Client.Tests;

/// <summary>Settings under the names of other clients.</summary>
public sealed class FromPropertiesTests
{
    [Fact]
    public void What_is_not_said_is_as_in_typed_options()
    {
        var (producer, consumer) = (ProducerOptions.FromProperties(Servers()), ConsumerOptions.FromProperties(Servers()));
        var (typedProducer, typedConsumer) = (new ProducerOptions { BootstrapServers = "a:1" }, new ConsumerOptions { BootstrapServers = "a:1" });

        Assert.Equivalent(typedProducer, producer);
        Assert.Equivalent(typedConsumer, consumer);
    }

    [Theory]
    [InlineData("bootstrap.servers=a:1;acks=1;linger.ms=7;compression.type=zstd;buffer.memory=2048;max.in.flight.requests.per.connection=3;delivery.timeout.ms=9;request.timeout.ms=8")]
    [InlineData("metadata.broker.list=a:1;request.required.acks=1;queue.buffering.max.ms=7;compression.codec=zstd;queue.buffering.max.kbytes=2;max.in.flight=3;message.timeout.ms=9;socket.timeout.ms=8")]
    public void A_producer_takes_the_names_of_Java_and_of_librdkafka(string text)
    {
        var options = ProducerOptions.FromProperties(Parse(text));

        Assert.Equal(
            ("a:1", Acks.Leader, (int?)7, CompressionCodec.Zstd, 2048L, 3, 9, 8),
            (options.BootstrapServers, options.Acks, options.LingerMs, options.Compression, options.BufferMemoryBytes, options.MaxInFlightRequestsPerConnection, options.DeliveryTimeoutMs, options.RequestTimeoutMs));
    }

    [Theory]
    [InlineData("group.id=g;auto.offset.reset=earliest;partition.assignment.strategy=org.apache.kafka.clients.consumer.RoundRobinAssignor,org.apache.kafka.clients.consumer.RangeAssignor;fetch.max.wait.ms=3")]
    [InlineData("group.id=g;auto.offset.reset=smallest;partition.assignment.strategy=roundrobin,range;fetch.wait.max.ms=3")]
    public void A_consumer_takes_them_too(string text)
    {
        var options = ConsumerOptions.FromProperties([.. Servers(), .. Parse(text)]);

        Assert.Equal(("g", AutoOffsetReset.Earliest, 3), (options.GroupId, options.AutoOffsetReset, options.FetchMaxWaitMs));
        Assert.Equal([PartitionAssignor.RoundRobin, PartitionAssignor.Range], options.Assignors);
    }

    [Theory]
    [InlineData("", Partitioner.Murmur2)]
    [InlineData("partitioner=consistent_random", Partitioner.Crc32)]
    [InlineData("partitioner.ignore.keys=true", Partitioner.None)]
    public void Keys_are_spread_as_by_other_clients(string text, Partitioner expected)
    {
        Assert.Equal(expected, ProducerOptions.FromProperties([.. Servers(), .. text.Length == 0 ? [] : Parse(text)]).Partitioner);

        // The check value of CRC-32 is 0xcbf43926.
        Assert.Equal((int)(0xcbf43926 % int.MaxValue), Crc32.PartitionOf("123456789"u8, int.MaxValue));
    }

    [Theory]
    [InlineData("compression.type=zstd;compression.zstd.level=7;compression.gzip.level=1")]
    [InlineData("compression.codec=zstd;compression.level=7")]
    public void The_level_is_that_of_the_codec(string text) => Assert.Equal(7, ProducerOptions.FromProperties([.. Servers(), .. Parse(text)]).CompressionLevel);

    [Fact]
    public void A_user_logs_in_without_the_module_of_Java()
    {
        var security = ClientOptions.FromProperties([.. Servers(), .. Parse("security.protocol=sasl_ssl;sasl.mechanisms=SCRAM-SHA-256;sasl.username=alice;sasl.password=hush")]).Security!;

        Assert.Equal(("SCRAM-SHA-256", "alice", "hush"), (security.Sasl!.Mechanism, security.Sasl.UserName, security.Sasl.Password));
        Assert.NotNull(security.Tls);
    }

    [Theory]
    [InlineData("lingr.ms=5", "lingr.ms", "lingr.ms is unknown; did you mean linger.ms?")]
    [InlineData("queue.bufering.max.ms=5", "queue.bufering.max.ms", "queue.bufering.max.ms is unknown; did you mean queue.buffering.max.ms?")]
    [InlineData("queue.buffering.max.ms=soon", "queue.buffering.max.ms",
        "queue.buffering.max.ms must be a number of milliseconds, found \"soon\".")]
    [InlineData("acks=some", "acks", "acks must be one of all, -1, 1, 0, leader, none, found \"some\".")]
    [InlineData("sasl.username=alice", "sasl.username", "sasl.username has no effect without security.protocol: SSL, SASL_SSL or SASL_PLAINTEXT.")]
    public void What_is_unknown_or_wrong_is_said_under_its_own_name(string text, string property, string expected)
    {
        var problem = Assert.Throws<ClientPropertyException>(() => ProducerOptions.FromProperties([.. Servers(), .. Parse(text)]));

        Assert.Equal((property, expected), (problem.Property, problem.Message));
    }

    [Fact]
    public void A_cluster_has_to_be_named() =>
        Assert.Equal("bootstrap.servers is missing.", Assert.Throws<ClientPropertyException>(static () => ClientOptions.FromProperties([])).Message);

    [Fact]
    public void No_name_is_in_two_lists() => Assert.Empty(ClientPropertyNames.Connecting.Intersect(ClientPropertyNames.Records).Concat(
        ClientPropertyNames.WithoutEffect.Intersect(ClientPropertyNames.Connecting.Concat(ClientPropertyNames.Records))));

    private static KeyValuePair<string, string>[] Servers() => [KeyValuePair.Create("bootstrap.servers", "a:1")];

    private static KeyValuePair<string, string>[] Parse(string text) => [.. text.Split(';').Select(static line => line.Split('=', 2)).Select(static parts => KeyValuePair.Create(parts[0], parts[1]))];
}
