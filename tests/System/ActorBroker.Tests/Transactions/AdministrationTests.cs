using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Transactions;

/// <summary>What administrators do about members and producers that are in the way, by the project's own client.</summary>
public sealed class AdministrationTests(RunningNode node) : IClassFixture<RunningNode>
{
    private ClientOptions Options => new() { BootstrapServers = node.Address };

    [Fact]
    public async Task A_static_member_that_is_gone_is_taken_out_of_its_group()
    {
        await using var admin = new KafkaAdmin(Options);
        await using (var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = node.Address, GroupId = "readers", GroupInstanceId = "one" }))
        {
            await consumer.SubscribeAsync("orders");
            await Eventually.Holds(async () => await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(10)) is null && consumer.MemberId.Length > 0 && (await MembersAsync()).Count == 1);
        }

        var left = await MembersAsync();
        var removed = await admin.RemoveMembersAsync("readers", left, "it does not come back");

        Assert.Equal("one", Assert.Single(left).InstanceId);
        Assert.Equal([ErrorCode.None], removed.Select(static one => one.Error));
        Assert.Empty(await MembersAsync());

        async Task<IReadOnlyList<GroupMember>> MembersAsync() => (await admin.DescribeGroupsAsync(["readers"]))[0].Members;
    }

    [Fact]
    public async Task A_producer_that_is_fenced_cannot_commit()
    {
        await using var admin = new KafkaAdmin(Options);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = node.Address, TransactionalId = "stuck" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord("orders", "a", "1"));

        await admin.Transactions.FenceAsync("stuck");

        await Assert.ThrowsAsync<KafkaException>(() => producer.CommitTransactionAsync());
        await Eventually.Holds(async () => (await admin.Transactions.DescribeAsync("stuck")).State is "CompleteAbort" or "Empty");
    }
}
