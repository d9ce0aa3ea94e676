using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Requests;

public sealed class OffsetRequestTests(RunningNode node) : IClassFixture<RunningNode>
{
    public static TheoryData<short> Versions => [.. Enumerable.Range(0, 10).Select(version => (short)version)];

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Offsets_are_committed_of_partitions_that_there_are(short version)
    {
        using var client = await WireClient.Connect(node.Address);
        var (topic, group) = ($"offsets-{version}", $"group-{version}");
        await client.CreateTopic(topic, partitions: 2);

        var answer = await Commit(client, group, topic, version, [0, 2, 1, -1, int.MaxValue], "");

        Assert.Equal(
            [(0, ErrorCode.None), (2, ErrorCode.UnknownTopicOrPartition), (1, ErrorCode.None), (-1, ErrorCode.UnknownTopicOrPartition), (int.MaxValue, ErrorCode.UnknownTopicOrPartition)],
            answer.Topics[0].Partitions.Select(partition => (partition.PartitionIndex, partition.ErrorCode)));
        Assert.Equal([0, 1], (await Committed(client, group)).Select(partition => partition.PartitionIndex).Order());
    }

    [Fact]
    public async Task Texts_that_are_not_UTF8_cost_nobody_the_connection()
    {
        using var client = await WireClient.Connect(node.Address);
        await client.CreateTopic("encoded");
        var text = Encoding.Latin1.GetBytes("café");

        var answer = await Commit(client, "encodings", "encoded", 2, [0], Marker, text);

        Assert.Equal(ErrorCode.None, answer.Topics[0].Partitions[0].ErrorCode);
        Assert.Equal("caf\ufffd", (await Committed(client, "encodings")).Single().Metadata);
    }

    [Fact]
    public async Task A_group_id_that_no_record_can_hold_costs_other_groups_nothing()
    {
        using var client = await WireClient.Connect(node.Address);
        await client.CreateTopic("named");

        // As many as there are partitions of the offsets topic, and more.
        var closed = await Task.WhenAll(Enumerable.Range(0, 4).Select(async i =>
        {
            using var other = await WireClient.Connect(node.Address);
            await other.Send(new OffsetCommitRequest { GroupId = new string((char)('a' + i), 40_000) }, 8);
            return await other.IsClosed();
        }));

        Assert.DoesNotContain(false, closed);
        Assert.Equal(ErrorCode.None, (await Commit(client, "short", "named", 8, [0], "")).Topics[0].Partitions[0].ErrorCode);
    }

    /// <summary>Stands in a request for bytes that no writer writes; of their length.</summary>
    private const string Marker = "????";

    private static async Task<OffsetCommitResponse> Commit(
        WireClient client, string group, string topic, short version, int[] partitions, string metadata, byte[]? instead = null)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            Topics = [new() { Name = topic, Partitions = [.. partitions.Select(index => new OffsetCommitRequest.OffsetCommitRequestPartition { PartitionIndex = index, CommittedOffset = 5, CommittedMetadata = metadata })] }],
        };
        await client.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "any" }, 0);
        var answer = new OffsetCommitResponse();
        await Eventually.Holds(async () =>
        {
            await client.Send(request, version, Encoding.UTF8.GetBytes(Marker), instead);
            answer = (OffsetCommitResponse)await client.Receive(new OffsetCommitResponse(), version);
            return answer.Topics[0].Partitions[0].ErrorCode is not (ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator);
        });
        return answer;
    }

    private static async Task<List<OffsetFetchResponse.OffsetFetchResponsePartition>> Committed(WireClient client, string group) =>
        [.. (await client.Call<OffsetFetchResponse>(new OffsetFetchRequest { GroupId = group, Topics = null }, 2)).Topics.SelectMany(topic => topic.Partitions)];
}
