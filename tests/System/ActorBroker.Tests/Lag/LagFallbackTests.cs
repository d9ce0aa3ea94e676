using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Tests.Lag;

/// <summary>The tools against a broker that, like Apache Kafka, omits the entries that it does not know.</summary>
public sealed class LagFallbackTests : IAsyncLifetime
{
    private readonly RunningNode node = new()
    {
        Environment = new()
        {
            BeforeHandlers = static table =>
                new([.. table.Handlers.Where(static one => one.ApiKey != ApiKey.DescribeConfigs), new NoEntries()]),
        },
    };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task The_lag_is_the_difference_of_offsets_and_top_says_what_is_missing()
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = node.Address });
        await node.Run("a\nb\nc\n", "produce", "orders");
        await admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(1) });

        GroupLagReport[] reports = [await admin.Lag.DescribeAsync("billing"), Assert.Single(await admin.Lag.ListAsync())];
        var top = await node.Run("", "top");

        Assert.All(reports, static lag => Assert.Equal((2L, false, null), (lag.Records, lag.IsExact, lag.Age)));
        Assert.Matches(@"billing\s+orders\s+0\s+1\s+3\s+2\s", (await node.Run("", "groups", "describe", "billing")).Out);
        Assert.Contains("do not report it", top.Error);
        Assert.Matches(@"STORED-TOPIC[^\0]*orders", top.Out);
    }

    [Fact]
    public async Task A_group_with_several_partitions_lists_them_in_order()
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = node.Address });
        await node.Run("", "topics", "create", "wide", "-p", "2");
        await admin.AlterGroupOffsetsAsync(
            "readers", new Dictionary<TopicPartition, OffsetAndMetadata> { [new("wide", 1)] = new(0), [new("wide", 0)] = new(0) });

        var lag = await admin.Lag.DescribeAsync("readers");

        Assert.Equal([0, 1], lag.Partitions.Select(static one => one.Partition.Partition));
    }

    private sealed class NoEntries()
        : AsyncApiHandler<DescribeConfigsRequest>(DescribeConfigsRequest.MinVersion, DescribeConfigsRequest.MaxVersion)
    {
        public override IReadOnlyList<Need> Needs => [];

        protected override ValueTask<IApiResponse?> HandleAsync(RequestContext context, DescribeConfigsRequest request) => new(
            new DescribeConfigsResponse
            {
                Results = [.. request.Resources.Select(static one => new DescribeConfigsResponse.DescribeConfigsResult
                {
                    ResourceType = one.ResourceType, ResourceName = one.ResourceName,
                })],
            });
    }
}
