using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Requests;

/// <summary>A cluster with fewer brokers than the topics of its coordinators are to have replicas.</summary>
public sealed class SmallClusterTests : IAsyncLifetime
{
    private readonly RunningNode node = new()
    {
        Settings = ["offsets.topic.replication.factor=1", "transaction.state.log.replication.factor=3", "share.coordinator.state.topic.replication.factor=2"],
    };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Theory]
    [InlineData(1, "pay", "__transaction_state cannot be created: ", "transaction.state.log.replication.factor")]
    [InlineData(2, "g:AAAAAAAAAAAAAAAAAAAAAQ:0", "__share_group_state cannot be created: ",
        "share.coordinator.state.topic.replication.factor")]
    public async Task Who_looks_for_a_coordinator_is_told_what_is_in_the_way(sbyte type, string key, string topic, string setting)
    {
        using var client = await WireClient.Connect(node.Address);

        var found = (await client.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { KeyType = type, CoordinatorKeys = [key] }, 6)).Coordinators[0];

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, found.ErrorCode);
        Assert.StartsWith(topic, found.ErrorMessage);
        Assert.Contains("only 1 broker(s) are registered", found.ErrorMessage);
        Assert.EndsWith($"{setting} sets its replication factor.", found.ErrorMessage);
    }

    [Fact]
    public async Task A_share_group_that_gets_nothing_for_it_is_explained()
    {
        using var client = await WireClient.Connect(node.Address);
        using var member = new ShareMember(client, "waits", "small", await client.CreateTopic("small"));
        await member.Join(isReading: false);

        var told = await node.Run("", "groups", "--describe", "--why", "--group", "waits", "--data-dir", node.DataDirectory);

        Assert.Contains("The group's share state for small-0 cannot be stored yet: __share_group_state must be available.", told.Out);
    }
}
