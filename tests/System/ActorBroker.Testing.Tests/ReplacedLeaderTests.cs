using System.Net;
using System.Net.Sockets;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Testing.Tests;

public sealed class ReplacedLeaderTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_replaced_leader_does_not_reset_a_consumer_that_is_ahead_of_its_log()
    {
        await using var kafka = await TestKafka.StartAsync(static o => o.Topic("orders", partitions: 3, replicationFactor: 3).Brokers = 3);
        var (current, replaced) = (kafka.Nodes[0], kafka.Nodes[2]);
        var partition = new TopicPartition("orders", Enumerable.Range(0, 3).First(index => LeaderOf(index) == replaced.Id));
        var cut = kafka.Faults.Partition([replaced.Id]);
        await Eventually.Holds(() =>
            LeaderOf(partition.Partition) != replaced.Id && replaced.State!.Connectivity.IsQuorumLost);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = $"127.0.0.1:{current.Port}" });
        for (var i = 0; i < 3; i++)
        {
            await producer.ProduceAsync(new ProducerRecord("orders", null, "new"u8.ToArray(), Partition: partition.Partition));
        }

        var reachesAll = false;
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = $"127.0.0.1:{replaced.Port}",
            AutoOffsetReset = AutoOffsetReset.None,
            Connect = (host, port, _) => port == replaced.Port || Volatile.Read(ref reachesAll)
                ? new(new TcpClient(host, port).GetStream())
                : throw new SocketException((int)SocketError.ConnectionRefused),
        });
        consumer.Assign([KeyValuePair.Create(partition, 2L)]);
        Assert.Null(await consumer.ConsumeAsync(TimeSpan.FromSeconds(2)));

        Volatile.Write(ref reachesAll, true);
        cut.Stop();
        Assert.Equal(2, (await consumer.ConsumeAsync(Eventually.Deadline))?.Offset);

        consumer.Seek(partition, 100);
        var error = await Assert.ThrowsAsync<KafkaException>(async () => await consumer.ConsumeAsync(Eventually.Deadline));
        Assert.Equal(ErrorCode.OffsetOutOfRange, error.Error);

        int LeaderOf(int index) => current.Image!.FindTopic("orders")!.Partitions[index].Leader.Value;
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_isolated_leader_delivers_nothing_to_a_share_group()
    {
        await using var kafka = await StartWithJobsAsync();
        await using var member = await JoinAsync(kafka);
        var (leader, topic) = LeaderOfJobs(kafka);

        var cut = kafka.Faults.Partition([leader.Id]);
        await Eventually.Holds(() => leader.State!.Connectivity.IsIsolated);
        ShareFetchResponse.PartitionData? fetched = null;
        await Eventually.Holds(() => (fetched = TryShareFetch(leader.Port, topic)) is not null);
        cut.Stop();

        Assert.Empty(fetched!.AcquiredRecords);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, fetched.ErrorCode);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [Trait("Category", "Slow")]
    public async Task A_fenced_leader_whose_heartbeat_is_overdue_delivers_nothing_to_a_share_group(long logStart)
    {
        await using var kafka = await StartWithJobsAsync(RareHeartbeats);
        await using var member = await JoinAsync(kafka);
        var (leader, topic) = LeaderOfJobs(kafka);
        await kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("jobs", 0)] = logStart });
        await Eventually.Holds(() => kafka.Nodes.Any(node => TryLoadAsSuccessor(node.Port, topic)));

        leader.State!.HeartbeatValidUntil = 0;
        var fetched = TryShareFetch(leader.Port, topic);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, fetched?.ErrorCode);
        Assert.Empty(fetched!.AcquiredRecords);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_leader_whose_heartbeat_is_overdue_rejects_share_fetches_while_it_cannot_store_the_groups_state()
    {
        await using var kafka = await StartWithJobsAsync(RareHeartbeats);
        await using var member = await JoinAsync(kafka);
        var (leader, topic) = LeaderOfJobs(kafka);
        var pauses = kafka.Nodes.Where(node => node != leader).Select(node => kafka.Faults.Pause(node.Id, isMissed: false)).ToList();

        leader.State!.HeartbeatValidUntil = 0;
        ShareFetchResponse.PartitionData? fetched = null;
        await Eventually.Holds(() => (fetched = TryShareFetch(leader.Port, topic)) is not null);
        pauses.ForEach(static pause => pause.Stop());

        Assert.Equal(ErrorCode.NotLeaderOrFollower, fetched!.ErrorCode);
        Assert.Empty(fetched.AcquiredRecords);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_leader_whose_heartbeat_is_overdue_delivers_while_it_can_store_the_groups_state()
    {
        await using var kafka = await StartWithJobsAsync(RareHeartbeats);
        await using var member = await JoinAsync(kafka);
        var (leader, topic) = LeaderOfJobs(kafka);

        for (var i = 0; i < 5; i++)
        {
            leader.State!.HeartbeatValidUntil = 0;
            var fetched = TryShareFetch(leader.Port, topic);

            Assert.Equal(ErrorCode.None, fetched?.ErrorCode);
            Assert.Single(fetched!.AcquiredRecords);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_admin_that_asks_only_for_the_start_finds_a_replaced_leaders_successor()
    {
        await using var kafka = await StartWithJobsAsync();
        var (leader, _) = LeaderOfJobs(kafka);
        var other = kafka.Nodes.First(node => node != leader);
        var earliest = new Dictionary<TopicPartition, OffsetSpec> { [new("jobs", 0)] = OffsetSpec.Earliest };
        using var asking = new KafkaAdmin(new ClientOptions { BootstrapServers = kafka.BootstrapServers });
        await asking.ListOffsetsAsync(earliest);

        var cut = kafka.Faults.Partition([leader.Id]);
        await Eventually.Holds(() => other.Image!.FindTopic("jobs")!.Partitions[0].Leader.Value != leader.Id);
        using var deleting = new KafkaAdmin(new ClientOptions { BootstrapServers = $"127.0.0.1:{other.Port}" });
        (await deleting.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("jobs", 0)] = 7 }))[0].ThrowIfFailed();
        await Eventually.Holds(() => leader.State!.Connectivity.IsIsolated);

        await Eventually.Holds(async () => (await asking.ListOffsetsAsync(earliest))[0].Offset == 7);
        cut.Stop();
    }

    /// <summary>Keeps the next heartbeat from renewing one that the test has marked as overdue.</summary>
    private static void RareHeartbeats(TestKafkaOptions options) =>
        options.Config("broker.heartbeat.interval.ms", "120000").Config("broker.session.timeout.ms", "300000");

    private static async Task<TestKafka> StartWithJobsAsync(Action<TestKafkaOptions>? configure = null)
    {
        var kafka = await TestKafka.StartAsync(options =>
        {
            options.Topic("jobs", partitions: 1, replicationFactor: 3).Brokers = 3;
            configure?.Invoke(options);
        });
        await kafka.Admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, "workers")] = [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")],
        });
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        for (var i = 0; i < 20; i++)
        {
            await producer.ProduceAsync(new ProducerRecord("jobs", null, "job"u8.ToArray()));
        }

        return kafka;
    }

    /// <summary>Returns a member that has made the leader load the group's state, and leaves most records available.</summary>
    private static async Task<KafkaShareConsumer> JoinAsync(TestKafka kafka)
    {
        var member = new KafkaShareConsumer(
            new ShareConsumerOptions { BootstrapServers = kafka.BootstrapServers, GroupId = "workers", MaxPollRecords = 1 });
        await member.SubscribeAsync(["jobs"]);
        Assert.NotNull(await member.ConsumeAsync(Eventually.Deadline));
        return member;
    }

    private static (TestNode Leader, TopicId Topic) LeaderOfJobs(TestKafka kafka)
    {
        var topic = kafka.Nodes[0].Image!.FindTopic("jobs")!;
        return (kafka.Nodes.Single(node => node.Id == topic.Partitions[0].Leader.Value), topic.Id);
    }

    /// <summary>Reads the group's state in a later leader epoch, which fences the current leader. Only the coordinator accepts it.</summary>
    private static bool TryLoadAsSuccessor(int port, TopicId topic)
    {
        var request = new ReadShareGroupStateRequest
        {
            GroupId = "workers",
            Topics = [new() { TopicId = topic.Value, Partitions = [new() { LeaderEpoch = 100 }] }],
        };
        using var connection = new WireConnection(new IPEndPoint(IPAddress.Loopback, port));
        return connection.Call<ReadShareGroupStateResponse>(request, 0).Results[0].Partitions[0].ErrorCode == ErrorCode.None;
    }

    private static ShareFetchResponse.PartitionData? TryShareFetch(int port, TopicId topic)
    {
        var request = new ShareFetchRequest
        {
            GroupId = "workers",
            MemberId = Guid.NewGuid().ToString("N"),
            MinBytes = 1,
            MaxRecords = 1,
            BatchSize = 1,
            Topics = [new() { TopicId = topic.Value, Partitions = [new()] }],
        };
        try
        {
            using var connection = new WireConnection(new IPEndPoint(IPAddress.Loopback, port));
            return connection.Call<ShareFetchResponse>(request, 2).Responses.SingleOrDefault()?.Partitions[0];
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // An isolated broker disconnects its clients.
            return null;
        }
    }
}
