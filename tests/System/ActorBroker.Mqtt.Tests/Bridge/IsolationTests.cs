using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Mqtt.Tests.Bridge;

/// <summary>Clients share producers, memory and topic names, but must not harm each other through them.</summary>
public sealed class IsolationTests : RawTest
{
    [Fact]
    public async Task A_device_that_repeats_a_refused_message_disconnects_no_other()
    {
        await StartAsync(1, static options => options.Topic("mqtt", 1, 1, ("max.message.bytes", "1000")));
        var (other, login) = (await ConnectAsync(Login.Persistent()), Login.Persistent(4));

        for (var attempt = 0; attempt < 3; attempt++)
        {
            var device = await ConnectAsync(login);
            await device.SendAsync(new Message(Topic, new('x', 2000), 2).Encode(4, isDuplicate: attempt > 0));
            await device.ExpectClosedAsync();
            await other.PublishAsync(Topic, $"{attempt}", qos: 2);
        }

        Assert.Equal([0, 1, 2], (await Kafka.RecordsAsync("mqtt")).Select(static record => record.Offset));
    }

    [Fact]
    public async Task A_record_in_another_Kafka_topic_does_not_replace_a_retained_message()
    {
        await StartAsync("rules=commands/#=commands");
        await PublishAsync(new Message("commands/valve", "closed", Retain: true));
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers });

        await producer.ProduceAsync(new("mqtt", "commands/valve", "open") { Headers = [new("mqtt.retain", "true"u8.ToArray())] });

        Assert.Equal("closed", await (await SubscriberAsync("commands/#")).DrainTextAsync());
    }

    [Fact]
    public async Task A_record_from_before_the_first_client_is_retained_but_not_delivered_as_new()
    {
        await StartAsync(1, static options => options.Topic("mqtt", 1, 1));
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers });
        await producer.ProduceAsync(new("mqtt", "config/a", "kept") { Headers = [new("mqtt.retain", "true"u8.ToArray())] });
        await producer.ProduceAsync(new("mqtt", "config/b", "old"));

        Assert.Equal("kept", await (await SubscriberAsync("config/#")).DrainTextAsync());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_messages_behind_a_refused_one_do_not_count_as_a_fault_of_the_cluster()
    {
        await StartAsync("max-topic-levels=2");
        var device = await ConnectAsync(new(4));

        await device.SendAsync(new Message("far/too/deep").Encode(4, 1), new Message(Topic).Encode(4, 2));

        await device.ExpectClosedAsync();
        await Cluster.ExpectDroppedAsync("rejected", 2);
        Assert.Equal(0, Cluster.Metric("dropped", "unconfirmed"));
    }

    [Fact]
    public async Task A_deep_topic_counts_towards_the_size_of_the_retained_messages()
    {
        await StartAsync("max-retained-size=4096");
        var client = await ConnectAsync();

        Assert.Equal(0x97, await client.TryPublishAsync(new(new('/', 100), "deep", Retain: true)));
        Assert.Equal(0, await client.TryPublishAsync(new(new('a', 100), "flat", Retain: true)));
    }
}
