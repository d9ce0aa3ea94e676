using ActorBroker.Harness;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Tests;

/// <summary>Listing groups survives a loading coordinator and a lost connection.</summary>
public sealed class GroupListingRetryTests : RecoveryTest
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failed_listing_is_retried(bool isLoading)
    {
        await using var consumer = Consumer("group.id=g");
        await consumer.SubscribeAsync("t");
        await Eventually.Holds(() => consumer.Assignment.Count > 0);
        await using var admin = new KafkaAdmin(ClientOptions.FromProperties(Properties()));
        var fault = isLoading
            ? Kafka.Faults.Answer(ApiKey.ListGroups, ErrorCode.CoordinatorLoadInProgress)
            : Kafka.Faults.CloseConnection(ApiKey.ListGroups);

        Assert.Equal("g", Assert.Single(await admin.ListGroupsAsync()).GroupId);
        Assert.True(fault.HasFired);
    }
}
