using System.Net.Sockets;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Testing.Tests;

public sealed class ReplacedLeaderTests
{
    [Fact]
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
}
