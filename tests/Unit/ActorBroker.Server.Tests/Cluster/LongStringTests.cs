using System.Text;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Tests.Network;

namespace ActorBroker.Server.Tests.Cluster;

/// <summary>No string that the broker accepts or builds exceeds 32,767 bytes.</summary>
public sealed class LongStringTests : ClusterNodeTests
{
    private static readonly string Longest = new string('€', 10_922) + "x";

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Self);
        await Eventually.Holds(async () => (await List()).ErrorCode == ErrorCode.None, "the groups are loaded");
    }

    [Fact]
    public async Task A_request_with_an_overlong_string_has_no_effect()
    {
        using var other = await Node.Connect();

        await other.Send(Join(Longest + "x", "pod"), 7);

        await Node.Log.SaysAsync("32768 bytes exceeds the limit");
        Assert.Empty((await List()).Groups);
    }

    [Fact]
    public async Task Invalid_utf8_counts_with_its_decoded_size()
    {
        await using var server = new TestServer();
        using var client = await TestClient.ConnectAsync(server.Address);
        var frame = TestClient.Echo(new string('~', 11_000), 1);
        frame.AsSpan().Replace((byte)'~', (byte)0xFF);

        await client.SendAsync(frame);

        await server.Log.SaysAsync("33000 bytes exceeds the limit");
    }

    [Fact]
    public async Task The_longest_ids_work_in_old_versions()
    {
        var joined = await Client.Call<JoinGroupResponse>(Join(Longest, Longest), 7);
        var described = await Client.Call<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = [Longest] }, 4);

        Assert.Equal(joined.MemberId, Assert.Single(described.Groups[0].Members).MemberId);
        Assert.Equal(Longest, Assert.Single((await List()).Groups).GroupId);
    }

    [Fact]
    public async Task An_error_message_that_quotes_a_long_string_is_truncated()
    {
        var join = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicRegex = "(" + Longest[..^1],
            TopicPartitions = [],
        };

        var response = await Client.Call<ConsumerGroupHeartbeatResponse>(join, 1);

        Assert.Equal(ErrorCode.InvalidRegularExpression, response.ErrorCode);
        Assert.InRange(Encoding.UTF8.GetByteCount(response.ErrorMessage!), short.MaxValue - 2, short.MaxValue);
        Assert.EndsWith("€", response.ErrorMessage);
    }

    private static JoinGroupRequest Join(string group, string instance) => new()
    {
        GroupId = group,
        GroupInstanceId = instance,
        SessionTimeoutMs = 60_000,
        RebalanceTimeoutMs = 60_000,
        ProtocolType = "consumer",
        Protocols = [new() { Name = "range" }],
    };

    private Task<ListGroupsResponse> List() => Client.Call<ListGroupsResponse>(new ListGroupsRequest(), 2);
}
