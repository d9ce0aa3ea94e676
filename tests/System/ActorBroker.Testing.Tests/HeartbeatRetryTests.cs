using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Testing.Tests;

public sealed class HeartbeatRetryTests
{
    [Theory]
    [InlineData(ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.CoordinatorLoadInProgress)]
    [InlineData(ErrorCode.NetworkException)]
    public async Task A_classic_member_keeps_its_generation_when_its_coordinator_moves(ErrorCode error)
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders"));
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = kafka.BootstrapServers,
            GroupId = "billing",
            GroupProtocol = GroupProtocol.Classic,
            HeartbeatIntervalMs = 50,
        });
        await consumer.SubscribeAsync("orders");
        await Eventually.Holds(() => consumer.Assignment.Count > 0);
        var before = consumer.GroupMetadata;

        var fault = error == ErrorCode.NetworkException
            ? kafka.Faults.CloseConnection(ApiKey.Heartbeat)
            : kafka.Faults.Answer(ApiKey.Heartbeat, error);
        await fault.WhenFiredAsync(Eventually.Deadline);
        await kafka.Faults.Delay(ApiKey.Heartbeat, TimeSpan.FromMilliseconds(1)).WhenFiredAsync(Eventually.Deadline);

        Assert.Equal(before, consumer.GroupMetadata);
    }
}
