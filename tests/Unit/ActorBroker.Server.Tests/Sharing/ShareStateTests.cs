using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Sharing;

/// <summary>What brokers of Kafka ask the coordinator of share partitions' states (KIP-932).</summary>
public sealed class ShareStateTests : IAsyncLifetime
{
    private const string Group = "shares";

    private readonly ClusterNode node = new();
    private WireClient wire = null!;
    private TopicId topic;
    private TopicId other;

    public async Task InitializeAsync()
    {
        topic = await node.CreateTopic("shared", ClusterNode.Self);
        other = await node.CreateTopic("other", ClusterNode.Self);
        await node.CreateTopic(TopicName.ShareGroupState, ClusterNode.Self);
        wire = await node.Connect();
        await Eventually.Holds(async () => (await Initialize()).All(static error => error == ErrorCode.None), "the states have begun");
    }

    public async Task DisposeAsync()
    {
        wire.Dispose();
        await node.DisposeAsync();
    }

    [Theory]
    [InlineData(-1, 9)]
    [InlineData(9, -1)]
    public async Task Negative_epochs_are_rejected(int leaderEpoch, int stateEpoch)
    {
        var request = new WriteShareGroupStateRequest
        {
            GroupId = Group,
            Topics = [new() { TopicId = topic.Value, Partitions = [new() { LeaderEpoch = leaderEpoch, StateEpoch = stateEpoch }] }],
        };

        var response = await wire.Call<WriteShareGroupStateResponse>(request, 1);

        Assert.Equal(ErrorCode.InvalidRequest, response.Results[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task A_state_is_written_read_and_forgotten()
    {
        var written = await wire.Call<WriteShareGroupStateResponse>(
            new WriteShareGroupStateRequest
            {
                GroupId = Group,
                Topics = [new() { TopicId = topic.Value, Partitions = [new() { StateEpoch = 1, LeaderEpoch = 2, StartOffset = 10, DeliveryCompleteCount = 3, StateBatches = [new() { FirstOffset = 11, LastOffset = 13, DeliveryState = 2, DeliveryCount = 1 }] }] }],
            },
            1);
        Assert.Equal(ErrorCode.None, written.Results[0].Partitions[0].ErrorCode);
        Assert.Null(written.Results[0].Partitions[0].ErrorMessage);

        var read = await Read(leaderEpoch: 3);
        Assert.Equal((ErrorCode.None, 1, 10L), (read.ErrorCode, read.StateEpoch, read.StartOffset));
        var batch = Assert.Single(read.StateBatches);
        Assert.Equal((11L, 13L, (sbyte)2, (short)1), (batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount));

        var refused = await Read(leaderEpoch: 2);
        Assert.Equal((ErrorCode.FencedLeaderEpoch, ErrorCode.FencedLeaderEpoch.Message(), 0L), (refused.ErrorCode, refused.ErrorMessage!, refused.StartOffset));

        var known = await Summarize();
        Assert.Equal((ErrorCode.None, 1, 3, 10L, 3), (known.ErrorCode, known.StateEpoch, known.LeaderEpoch, known.StartOffset, known.DeliveryCompleteCount));

        var deleted = await wire.Call<DeleteShareGroupStateResponse>(new DeleteShareGroupStateRequest { GroupId = Group, Topics = [new() { TopicId = topic.Value, Partitions = [new()] }] }, 0);
        Assert.Equal(ErrorCode.None, deleted.Results[0].Partitions[0].ErrorCode);
        var unknown = await Summarize();
        Assert.Equal((ErrorCode.None, 0, 0, -1L, -1), (unknown.ErrorCode, unknown.StateEpoch, unknown.LeaderEpoch, unknown.StartOffset, unknown.DeliveryCompleteCount));
    }

    [Fact]
    public async Task Each_partition_of_each_topic_has_its_answer()
    {
        var response = await wire.Call<ReadShareGroupStateSummaryResponse>(
            new ReadShareGroupStateSummaryRequest { GroupId = Group, Topics = [new() { TopicId = topic.Value, Partitions = [new() { Partition = 1 }, new()] }, new() { TopicId = other.Value, Partitions = [new()] }] }, 1);

        Assert.Equal(
            [(topic.Value, 1, -1L), (topic.Value, 0, 0L), (other.Value, 0, 0L)],
            response.Results.SelectMany(static result => result.Partitions.Select(partition => (result.TopicId, partition.Partition, partition.StartOffset))));
    }

    private async Task<IEnumerable<ErrorCode>> Initialize()
    {
        var response = await wire.Call<InitializeShareGroupStateResponse>(
            new InitializeShareGroupStateRequest { GroupId = Group, Topics = [new() { TopicId = topic.Value, Partitions = [new() { StateEpoch = 1 }] }, new() { TopicId = other.Value, Partitions = [new() { StateEpoch = 1 }] }] }, 0);
        return response.Results.Select(static result => result.Partitions[0].ErrorCode);
    }

    private async Task<ReadShareGroupStateResponse.PartitionResult> Read(int leaderEpoch) => (await wire.Call<ReadShareGroupStateResponse>(
        new ReadShareGroupStateRequest { GroupId = Group, Topics = [new() { TopicId = topic.Value, Partitions = [new() { LeaderEpoch = leaderEpoch }] }] }, 0)).Results[0].Partitions[0];

    private async Task<ReadShareGroupStateSummaryResponse.PartitionResult> Summarize() => (await wire.Call<ReadShareGroupStateSummaryResponse>(
        new ReadShareGroupStateSummaryRequest { GroupId = Group, Topics = [new() { TopicId = topic.Value, Partitions = [new()] }] }, 1)).Results[0].Partitions[0];
}
