using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using Update = ActorBroker.Protocol.Messages.StreamsGroupTopologyDescriptionUpdateRequest;

namespace ActorBroker.Tests.Cli;

public sealed class StreamsGroupCommandTests(RunningNode node) : IClassFixture<RunningNode>
{
    [Fact]
    public async Task The_topology_that_a_member_sends_is_printed()
    {
        Assert.True((await JoinAsync("drawn")).TopologyDescriptionRequired);
        var missing = await DescribeAsync("drawn", "--topology");
        Assert.Equal((1, ""), (missing.ExitCode, missing.Out));
        List<Update.TopologyDescriptionNode> nodes =
        [
            new() { Name = "read", NodeType = 1, SourceTopics = ["in", "in"], SinkTopic = "dropped", Successors = ["count"] },
            new() { Name = "count", NodeType = 2, Stores = ["counts"], Successors = ["write"] },
            new() { Name = "write", NodeType = 3, SinkTopic = "out" },
        ];
        Assert.Equal(ErrorCode.None, Send("drawn", nodes));
        Assert.Equal(ErrorCode.GroupIdNotFound, Send("absent", nodes));
        Assert.Equal(ErrorCode.InvalidRequest, Send("drawn", [new() { NodeType = 4 }]));
        Assert.Equal(ErrorCode.StreamsTopologyDescriptionUpdateFailed, Send("drawn", [.. Enumerable.Repeat(nodes[0], 50_000)]));

        Assert.Equal(
            """
            Topologies:
               Sub-topology: 0
                Source: read (topics: [in])
                  --> count
                Processor: count (stores: [counts])
                  --> write
                  <-- read
                Sink: write (topic: out)
                  <-- count
            """,
            (await DescribeAsync("drawn", "--topology")).Out.TrimEnd());
        Assert.Contains("\"predecessors\"", (await DescribeAsync("drawn", "--topology", "--json")).Out);
    }

    [Fact]
    public async Task The_assignor_and_task_offsets_are_shown_and_members_get_the_group_settings()
    {
        await AlterAsync("streams.acceptable.recovery.lag=5000000000,streams.task.offset.interval.ms=20000");
        await Eventually.Holds(
            async () => await JoinAsync("set") is { AcceptableRecoveryLag64: 5_000_000_000, TaskOffsetIntervalMs: 20_000 }, "the settings apply");
        Assert.Matches(@"ASSIGNOR.*\n.*sticky", (await DescribeAsync("set", "--state")).Out);
        Assert.Matches("\"0_1\": ?42", (await DescribeAsync("set", "--members", "--json")).Out);
    }

    [Theory]
    [InlineData("streams.assignor.name", "sticky", "fastest")]
    [InlineData("streams.num.warmup.replicas", "20", "21")]
    [InlineData("streams.task.offset.interval.ms", "15000", "14999")]
    [InlineData("streams.acceptable.recovery.lag", "0", "-1")]
    [InlineData("streams.rack.aware.assignment.tags", "[a,b]", "[a,a]")]
    [InlineData("streams.assignor.offload.enable", "false", "maybe")]
    public async Task Group_settings_are_validated(string name, string valid, string invalid) =>
        Assert.Equal((0, 1), ((await AlterAsync($"{name}={valid}")).ExitCode, (await AlterAsync($"{name}={invalid}")).ExitCode));

    private Task<CommandRun> AlterAsync(string settings) =>
        node.Run("", "configs", "--alter", "--entity-type", "groups", "--entity-name", "set", "--add-config", settings);

    private Task<CommandRun> DescribeAsync(string groupId, params string[] flags) =>
        node.Run("", ["streams-groups", "--describe", "--group", groupId, .. flags]);

    private ErrorCode Send(string groupId, List<Update.TopologyDescriptionNode> nodes)
    {
        using var connection = new WireConnection(node.EndPoint);
        var description = new Update.TopologyDescriptionData { Subtopologies = [new() { SubtopologyId = "0", Nodes = nodes }] };
        var update = new Update { GroupId = groupId, MemberId = "m", TopologyDescription = description };
        return connection.Call<StreamsGroupTopologyDescriptionUpdateResponse>(update, 0).ErrorCode;
    }

    private async Task<StreamsGroupHeartbeatResponse> JoinAsync(string groupId)
    {
        await DescribeAsync(groupId, "--group", "absent"); // waits for the coordinators
        using var connection = new WireConnection(node.EndPoint);
        var join = new StreamsGroupHeartbeatRequest
        {
            GroupId = groupId,
            MemberId = "m",
            ProcessId = "p",
            RebalanceTimeoutMs = 60_000,
            Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = ["in"] }] },
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
            TaskOffsets = [new() { SubtopologyId = "0", Partition = 1, Offset = 42 }],
        };
        return connection.Call<StreamsGroupHeartbeatResponse>(join, 1);
    }
}
