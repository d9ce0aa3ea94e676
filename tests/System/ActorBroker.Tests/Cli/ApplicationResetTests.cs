using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Cli;

public sealed class ApplicationResetTests(RunningNode node) : IClassFixture<RunningNode>
{
    [Fact]
    public async Task A_reset_rewinds_the_input_and_deletes_only_the_internal_topics_of_the_topology()
    {
        await using var admin = await PrepareAsync("shop", "shop-in", "shop-by-repartition", "shop-sum-changelog", "shop-eu-sum-changelog");
        await HeartbeatAsync(new()
        {
            GroupId = "shop",
            MemberId = "member",
            ProcessId = "process",
            RebalanceTimeoutMs = 60_000,
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
            Topology = new()
            {
                Subtopologies =
                [
                    new()
                    {
                        SubtopologyId = "0",
                        SourceTopics = ["shop-in"],
                        RepartitionSinkTopics = ["shop-by-repartition"],
                        StateChangelogTopics = [new() { Name = "shop-in" }, new() { Name = "shop-sum-changelog" }],
                    },
                    new() { SubtopologyId = "1", RepartitionSourceTopics = [new() { Name = "shop-by-repartition" }] },
                ],
            },
        });
        Assert.Contains("has active members", (await ResetAsync("shop", "--execute")).Error);
        await HeartbeatAsync(new() { GroupId = "shop", MemberId = "member", MemberEpoch = -1 });

        var preview = await ResetAsync("shop");
        Assert.Contains("Would delete internal topic shop-sum-changelog.", preview.Out);
        Assert.Contains("shop-eu-sum-changelog", preview.Error);
        Assert.Equal([1, 1], (await admin.ListGroupOffsetsAsync("shop")).Select(static row => row.Offset));

        var reset = JsonNode.Parse((await ResetAsync("shop", "--execute", "--json")).Out)!;
        Assert.Equal("""["shop-by-repartition","shop-sum-changelog"]""", reset["internalTopics"]!.ToJsonString());
        Assert.Equal(0, Assert.Single(await admin.ListGroupOffsetsAsync("shop")).Offset);
        await ExpectTopicsAsync(admin, "shop", "shop-eu-sum-changelog", "shop-in");

        Assert.Equal(0, (await ResetAsync("shop", "--execute", "--to-latest")).ExitCode);
        Assert.Equal(1, Assert.Single(await admin.ListGroupOffsetsAsync("shop")).Offset);
    }

    [Fact]
    public async Task Without_a_topology_the_internal_topics_must_be_named()
    {
        await using var admin = await PrepareAsync("old", "old-in", "old-by-repartition");
        var refused = await ResetAsync("old", "--execute");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("old-by-repartition", refused.Error);

        Assert.Equal(0, (await ResetAsync("old", "--execute", "--internal-topic", "old-by-repartition")).ExitCode);
        Assert.Equal(0, Assert.Single(await admin.ListGroupOffsetsAsync("old")).Offset);
        await ExpectTopicsAsync(admin, "old", "old-in");
    }

    [Fact]
    public async Task An_input_that_is_not_selected_retains_its_offset_but_not_its_stream_time()
    {
        await using var admin = await PrepareAsync("join", "join-left", "join-right");
        await admin.AlterGroupOffsetsAsync(
            "join", new Dictionary<TopicPartition, OffsetAndMetadata> { [new("join-right", 0)] = new(1, Metadata: "AgAAAAAAAAAF") });

        Assert.Equal(0, (await ResetAsync("join", "--execute", "--topic", "join-left")).ExitCode);

        var offsets = (await admin.ListGroupOffsetsAsync("join")).OrderBy(static row => row.Partition.Topic, StringComparer.Ordinal);
        Assert.Equal([(0L, ""), (1L, "")], offsets.Select(static row => (row.Offset, row.Metadata ?? "")));
    }

    [Theory]
    [InlineData("--execute", 1, "'absent' does not exist")]
    [InlineData("--internal-topic absent-sum-changelog", 1, "'absent-sum-changelog' does not exist")]
    [InlineData("--internal-topic other-sum-changelog", 2, "is not the name")]
    [InlineData("--internal-topic absent-output", 2, "is not the name")]
    [InlineData("--all-groups", 2, "exactly one --group")]
    [InlineData("--export", 2, "does not apply")]
    [InlineData("--to-latest --to-earliest", 2, "cannot be used together")]
    public async Task Mistakes_are_explained(string flags, int exitCode, string message)
    {
        var run = await ResetAsync("absent", flags.Split(' '));
        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(message, run.Error);
    }

    private static Task ExpectTopicsAsync(KafkaAdmin admin, string prefix, params string[] expected) => Eventually.Holds(
        async () => (await admin.ListTopicsAsync()).Select(static topic => topic.Name)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).ToHashSet().SetEquals(expected),
        $"the topics are {string.Join(", ", expected)}");

    /// <summary>Creates the topics. The group has consumed one record from each of the first two.</summary>
    private async Task<KafkaAdmin> PrepareAsync(string group, params string[] topics)
    {
        var options = new ProducerOptions { BootstrapServers = $"{node.EndPoint}" };
        var admin = new KafkaAdmin(options);
        await admin.CreateTopicsAsync([.. topics.Select(static topic => new NewTopic(topic, 1, 1))]);
        await using var producer = new KafkaProducer(options);
        await Task.WhenAll(topics.Select(topic => producer.ProduceAsync(new ProducerRecord(topic, "key", "value"))));
        await admin.AlterGroupOffsetsAsync(
            group, topics[..2].ToDictionary(static topic => new TopicPartition(topic, 0), static _ => new OffsetAndMetadata(1)));
        return admin;
    }

    private Task HeartbeatAsync(StreamsGroupHeartbeatRequest request) => StreamsCalls.UntilAsync(
        node.EndPoint, request.GroupId, broker => broker.Call<StreamsGroupHeartbeatResponse>(request, 1).ErrorCode == ErrorCode.None);

    private Task<CommandRun> ResetAsync(string group, params string[] flags) =>
        node.Run("", ["streams-groups", "--reset-application", "--group", group, .. flags]);
}
