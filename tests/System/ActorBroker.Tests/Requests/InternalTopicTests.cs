using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Requests;

public sealed class InternalTopicTests(RunningNode node) : IClassFixture<RunningNode>
{
    private const string Offsets = "__consumer_offsets";
    private const string Metadata = "__cluster_metadata";

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task Clients_cannot_write_what_coordinators_read(short acks)
    {
        using var client = await Connect();

        var answer = await client.Produce(Offsets, WireClient.Batch("odd"), acks: acks);

        Assert.Equal((ErrorCode.InvalidTopicException, -1L), (answer.ErrorCode, answer.BaseOffset));
    }

    [Fact]
    public async Task A_client_that_wants_no_answer_is_disconnected_for_it()
    {
        using var client = await Connect();

        await client.Send(WireClient.ProduceRequest(Offsets, WireClient.Batch("odd"), acks: 0), 9);

        Assert.True(await client.IsClosed());
    }

    [Fact]
    public async Task Clients_cannot_delete_what_coordinators_read()
    {
        using var client = await Connect();
        var request = new DeleteRecordsRequest { Topics = [new() { Name = Offsets, Partitions = [new() { PartitionIndex = 0, Offset = -1 }] }] };

        var answer = await client.Call<DeleteRecordsResponse>(request, 2);

        Assert.Equal(ErrorCode.InvalidTopicException, answer.Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task The_name_of_the_metadata_log_stays_free_and_the_node_goes_on()
    {
        using var client = await Connect();

        var created = await client.Call<CreateTopicsResponse>(new CreateTopicsRequest { Topics = [new() { Name = Metadata, NumPartitions = 1, ReplicationFactor = 1 }] }, 7);
        var asked = await client.Call<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = Metadata }] }, 12);

        Assert.Equal(ErrorCode.InvalidRequest, created.Topics[0].ErrorCode);
        Assert.Equal((ErrorCode.UnknownTopicOrPartition, 0), (asked.Topics[0].ErrorCode, asked.Topics[0].Partitions.Count));
        await client.CreateTopic("afterwards");
        Assert.True(Directory.Exists(Path.Combine(node.DataDirectory, Metadata + "-0")));
    }

    [Fact]
    public async Task Asking_for_a_topic_of_coordinators_creates_it_as_they_need_it()
    {
        using var client = await Connect();

        var asked = await client.Call<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "__share_group_state" }] }, 12);

        Assert.Equal((ErrorCode.None, true, 50), (asked.Topics[0].ErrorCode, asked.Topics[0].IsInternal, asked.Topics[0].Partitions.Count));
    }

    /// <summary>After somebody asked for a coordinator the topic of the offsets is there.</summary>
    private async Task<WireClient> Connect()
    {
        var client = await WireClient.Connect(node.Address);
        await client.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "g" }, 0);
        return client;
    }
}
