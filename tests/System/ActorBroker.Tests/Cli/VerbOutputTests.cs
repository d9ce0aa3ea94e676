using System.Text.Json.Nodes;
using ActorBroker.Cli.Cluster;
using ActorBroker.Client;
using ActorBroker.Harness;

namespace ActorBroker.Tests.Cli;

public sealed class VerbOutputTests(RunningNode node) : IClassFixture<RunningNode>
{
    [Theory]
    [InlineData("users add ada", "users change-password ada", "users list", "users remove ada")]
    [InlineData("users add bo", "users add cy", "users remove bo cy")]
    [InlineData("client-metrics alter all --interval 60000", "client-metrics describe all", "client-metrics delete all")]
    [InlineData("topics create grown", "topics alter grown -p 2", "configs alter -t grown --add-config retention.ms=-1")]
    [InlineData("configs alter --user di --client app --add-config producer_byte_rate=9000")]
    [InlineData("quotas set producer_byte_rate=9000 --user ed", "quotas remove producer_byte_rate --user ed")]
    [InlineData("features upgrade share.version=2 group.version=1 --dry-run", "features disable share.version --dry-run")]
    [InlineData(
        "topics create read kept",
        "groups reset-offsets readers -t read -t kept --to-earliest --execute",
        "groups delete-offsets readers -t read",
        "groups delete readers")]
    public async Task A_change_is_confirmed_in_one_JSON_value(params string[] lines)
    {
        foreach (var line in lines)
        {
            Assert.NotNull(JsonNode.Parse(await OutputOfAsync($"{line} --json", "a-long-password\n")));
        }
    }

    [Theory]
    [InlineData("topics create", "topics create needs <topic>. Example: actorbroker topics create orders")]
    [InlineData("topics alter any", "topics alter needs --partitions")]
    [InlineData("topics --alter --topic any", "--alter needs --partitions")]
    [InlineData("groups describe", "either <group> or --all-groups")]
    [InlineData("groups delete-offsets --group any", "groups delete-offsets needs one --group and --topic")]
    [InlineData("cluster unregister one", "<id>: expected numbers")]
    [InlineData("cluster unregister -- --rebalance,x", "found \"--rebalance,x\"")]
    [InlineData("quorum add", "quorum add needs <")]
    [InlineData("quorum add four", "'four' for quorum add")]
    [InlineData("quotas set producer_byte_rate=1", "quotas set and quotas remove need an entity")]
    [InlineData("features finalize --release-version 4.0", "raises all features")]
    public async Task An_error_names_what_was_typed(string line, string expected)
    {
        var words = line.Split(' ');
        var run = await CommandRun.Of([.. words[..2], "-b", node.Address, .. words[2..]]);

        Assert.Equal(ExitCode.Usage, run.ExitCode);
        Assert.Contains(expected, run.Error);
    }

    [Fact]
    public async Task One_command_raises_Kafkas_features_and_ours()
    {
        await OutputOfAsync("features downgrade share.version=1 mirror.version=0");
        await Eventually.Holds(async () => await OutputOfAsync("features finalize --dry-run")
            == "mirror.version can be upgraded to 2.\nshare.version can be upgraded to 2.\n");

        var raised = JsonNode.Parse(await OutputOfAsync("features finalize --json"))!["features"]!.AsArray();

        Assert.Equal(["mirror.version", "share.version"], raised.Select(static feature => (string)feature!["name"]!));
        await Eventually.Holds(async () => (await OutputOfAsync("features finalize --dry-run")).Contains("already"));
    }

    [Fact]
    public void A_node_of_an_earlier_release_cannot_make_an_upgrade_look_final()
    {
        var updates = FeaturesCommand.PlanFinalization([new("mirror.version", 0, 1, 1, 7), new("group.version", 0, 1, 1, 7)]);

        Assert.Contains(new FeatureLevelUpdate("mirror.version", 2, FeatureUpdateKind.Upgrade), updates);
        Assert.Contains(updates, static update => update.Feature == "services.version");
        Assert.DoesNotContain(updates, static update => update.Feature == "group.version");
    }

    [Fact]
    public async Task Kafkas_formatters_print_commits_and_their_deletion()
    {
        const string Consume = "consume __consumer_offsets --from-beginning --to-end --consumer-property exclude.internal.topics=false";
        await OutputOfAsync("produce lessons", "a\nb\n");
        await OutputOfAsync("consume lessons --group course --from-beginning -n 2");
        await OutputOfAsync("groups delete course");

        var text = await OutputOfAsync($"{Consume} --formatter kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter");
        var json = await OutputOfAsync($"{Consume} --formatter org.apache.kafka.tools.consumer.OffsetsMessageFormatter");

        Assert.Matches(@"\[course,lessons,0\]::OffsetAndMetadata\(offset=2, leaderEpoch=Optional\S+, metadata=, commitTimestamp=\d+", text);
        Assert.Contains("[course,lessons,0]::NULL\n", text);
        Assert.Contains("""{"key":{"type":1,"data":{"group":"course","topic":"lessons","partition":0}},"value":null}""", json);
        Assert.Matches("""{"version":\d,"data":{"offset":2,"leaderEpoch":""", json);
        Assert.All(json.TrimEnd().Split('\n'), static line => Assert.Equal(1, (int)JsonNode.Parse(line)!["key"]!["type"]!));
    }

    [Fact]
    public async Task The_consumer_test_warns_about_threads()
    {
        await OutputOfAsync("produce timed", "a\n");

        var run = await node.Run("", "perf-consume --topic timed --messages 1 --threads 1 --timeout 60000".Split(' '));

        Assert.Equal(ExitCode.Ok, run.ExitCode);
        Assert.Contains("--threads has no effect", run.Error);
    }

    [Fact]
    public async Task SQL_prints_an_instant_in_UTC_and_its_zone_on_request()
    {
        await OutputOfAsync("produce visits --input-format csv", "id,seen\n1,2026-03-01T10:00:00+02:00\n");

        var run = await node.Run(
            "", "sql", "--local", "--csv", "SELECT seen, FORMAT_TIMESTAMP(seen, 'yyyy-MM-dd HH:mm:ssX') AS zoned FROM visits");

        Assert.Contains("2026-03-01T08:00:00.000,2026-03-01 08:00:00Z", run.Out + run.Error);
    }

    private async Task<string> OutputOfAsync(string line, string input = "")
    {
        var run = await node.Run(input, line.Split(' '));
        Assert.True(run.ExitCode == ExitCode.Ok, $"{line}: {run}");
        return run.Out;
    }
}
