using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Testing.Tests;

[Trait("Category", "Slow")]
public sealed class MemberContinuityTests : IAsyncLifetime
{
    private TestKafka kafka = null!;

    public async Task InitializeAsync() => kafka = await TestKafka.StartAsync(static options => options.Topic("t")
        .Config("group.consumer.min.heartbeat.interval.ms", "100").Config("group.consumer.heartbeat.interval.ms", "100")
        .Config("group.share.min.heartbeat.interval.ms", "100").Config("group.share.heartbeat.interval.ms", "100"));

    public async Task DisposeAsync() => await kafka.DisposeAsync();

    [Fact]
    public async Task A_member_leaves_although_its_coordinator_has_moved()
    {
        await using var consumer = await JoinAsync(GroupProtocol.Classic);
        kafka.Faults.Answer(ApiKey.LeaveGroup, ErrorCode.NotCoordinator);

        await consumer.CloseAsync();

        Assert.Empty((await kafka.Admin.DescribeGroupsAsync(["g"]))[0].Members);
    }

    [Fact]
    public async Task A_member_at_latest_reads_a_recreated_topic_from_its_start_after_a_revocation()
    {
        await using var consumer = await JoinAsync(GroupProtocol.Consumer);
        await consumer.UnsubscribeAsync();

        await RecreateAsync();
        await consumer.SubscribeAsync("t");

        Assert.Equal("first", (await consumer.ConsumeAsync(Eventually.Deadline))?.ValueText);
    }

    [Fact]
    public async Task A_share_group_at_latest_reads_a_recreated_topic_from_its_start()
    {
        await using var member = new KafkaShareConsumer(new() { BootstrapServers = kafka.BootstrapServers, GroupId = "g" });
        await member.SubscribeAsync("t");
        await Eventually.Holds(() => member.Assignment.Count == 1);

        await RecreateAsync();

        Assert.Equal("first", (await member.ConsumeAsync(Eventually.Deadline))?.ValueText);
    }

    private async Task<KafkaConsumer> JoinAsync(GroupProtocol protocol)
    {
        var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = kafka.BootstrapServers,
            GroupId = "g",
            GroupProtocol = protocol,
            AutoOffsetReset = AutoOffsetReset.Latest,
        });
        await consumer.SubscribeAsync("t");
        await Eventually.Holds(() => consumer.FindPosition(new("t", 0)) is { } position && position.TopicId != Guid.Empty);
        return consumer;
    }

    private async Task RecreateAsync()
    {
        (await kafka.Admin.DeleteTopicsAsync(["t"]))[0].ThrowIfFailed();
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord("t", null, "first"));
    }
}
