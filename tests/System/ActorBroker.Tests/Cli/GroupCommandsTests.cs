using System.Text.Json;
using ActorBroker.Client;

namespace ActorBroker.Tests.Cli;

/// <summary>The command groups against a node in this process.</summary>
public sealed class GroupCommandsTests(RunningNode node) : IClassFixture<RunningNode>
{
    [Fact]
    public async Task The_group_with_a_hubs_topic_id_is_described_without_a_lag()
    {
        const string Group = "_actorbroker-queues-hub-billing/telemetry";
        await node.Run("", "topics", "--create", "--topic", "_actorbroker-queues");
        await node.Run("", "groups", "--reset-offsets", "--group", Group, "--topic", "_actorbroker-queues", "--to-earliest", "--execute");

        var described = await node.Run("", "groups", "--describe", "--group", Group);

        Assert.Equal(0, described.ExitCode);
        Assert.DoesNotContain(Group, described.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_groups_offsets_are_committed_shown_moved_and_deleted()
    {
        await node.Run("", "topics", "--create", "--topic", "orders");
        await node.Run("a\nb\nc\nd\n", "produce", "--topic", "orders", "--timeout", "0");

        var first = await node.Run("", "consume", "--topic", "orders", "--group", "g1", "--from-beginning", "--max-messages", "3");
        Assert.Equal("a\nb\nc\n", first.Out);
        var second = await node.Run("", "consume", "--topic", "orders", "--group", "g1", "--max-messages", "1");
        Assert.Equal("d\n", second.Out);

        Assert.Contains("g1", (await node.Run("", "groups", "--list")).Out);
        Assert.Contains("Empty", (await node.Run("", "groups", "--list", "--state")).Out);
        var described = await node.Run("", "groups", "--describe", "--group", "g1");
        Assert.Equal(0, described.ExitCode);
        Assert.Contains("has no active members", described.Error);
        Assert.Matches("GROUP  TOPIC   PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG  CONSUMER-ID  HOST  CLIENT-ID\ng1     orders          0               4               4    0  -            -     -", described.Out);

        Assert.Contains($"{node.Address} (1)", (await node.Run("", "groups", "--describe", "--group", "g1", "--state")).Out);

        var dryRun = await node.Run("", "groups", "--reset-offsets", "--group", "g1", "--topic", "orders", "--to-earliest");
        Assert.Contains("No action will be performed", dryRun.Error);
        Assert.Equal(4, await CurrentOffset());

        await Reset("--to-offset", "2");
        Assert.Equal(2, await CurrentOffset());
        await Reset("--shift-by", "-1");
        Assert.Equal(1, await CurrentOffset());
        Assert.Contains("Value will be set to 4", (await Reset("--shift-by", "100")).Error);
        Assert.Equal(4, await CurrentOffset());
        await Reset("--by-duration", "P1D");
        Assert.Equal(0, await CurrentOffset());
        Assert.Equal("\"orders\",0,4\n", (await node.Run("", "groups", "--reset-offsets", "--group", "g1", "--topic", "orders:0", "--to-latest", "--export", "--dry-run")).Out);

        Assert.Contains("Successful", (await node.Run("", "groups", "--delete-offsets", "--group", "g1", "--topic", "orders")).Out);
        Assert.Equal("Deletion of requested consumer groups ('g1') was successful.\n", (await node.Run("", "groups", "--delete", "--group", "g1")).Out);
        var gone = await node.Run("", "groups", "--describe", "--group", "g1");
        Assert.Equal((1, "Error: Consumer group 'g1' does not exist.\n"), (gone.ExitCode, gone.Error));

        Task<CommandRun> Reset(params string[] scenario) => node.Run("", ["groups", "--reset-offsets", "--group", "g1", "--topic", "orders", "--execute", .. scenario]);

        async Task<long> CurrentOffset()
        {
            using var json = JsonDocument.Parse((await node.Run("", "groups", "--describe", "--group", "g1", "--json")).Out);
            return json.RootElement[0].GetProperty("offsets")[0].GetProperty("currentOffset").GetInt64();
        }
    }

    [Fact]
    public async Task Groups_are_listed_with_their_type()
    {
        await node.Run("", "topics", "--create", "--topic", "typed");
        await node.Run("a\n", "produce", "--topic", "typed", "--timeout", "0");
        await node.Run("", "consume", "--topic", "typed", "--group", "of-a-type", "--from-beginning", "--max-messages", "1");

        Assert.Matches("of-a-type +classic +Empty", (await node.Run("", "groups", "--list", "--type", "classic", "--state")).Out);
        Assert.DoesNotContain("of-a-type", (await node.Run("", "groups", "--list", "--type", "share")).Out);
    }

    [Fact]
    public async Task The_coordinator_says_why_a_group_is_as_it_is()
    {
        await node.Run("", "topics", "--create", "--topic", "why");
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = node.Address, GroupId = "waits", ClientId = "reader" });
        await consumer.SubscribeAsync("why");
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        while (consumer.Assignment.Count == 0)
        {
            deadline.Token.ThrowIfCancellationRequested();
            await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(20), deadline.Token);
        }

        var told = await node.Run("", "groups", "--describe", "--why", "--group", "waits", "--data-dir", node.DataDirectory);

        Assert.Equal((0, ""), (told.ExitCode, told.Error));
        Assert.Contains("Group: waits  Type: classic  State: Stable  Epoch: 1", told.Out);
        Assert.Matches($@"{consumer.MemberId} +\S+ +reader +\d+\.\d s  -", told.Out);
        Assert.Matches($@"settled +1  joined \({consumer.MemberId}\)", told.Out);

        // Another machine has no such directory: what the protocol tells is shown, and where there is more.
        var elsewhere = await node.Run("", "groups", "--describe", "--why", "--group", "waits", "--data-dir", Path.Combine(node.DataDirectory, "none"));
        Assert.Contains($"It is node 1 at {node.Address}", elsewhere.Error);
        Assert.Contains(consumer.MemberId, elsewhere.Out);
    }

    [Fact]
    public async Task Resetting_without_a_scenario_is_a_mistake()
    {
        var run = await node.Run("", "groups", "--reset-offsets", "--group", "g2", "--all-topics", "--execute");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("--reset-offsets needs one of --to-earliest", run.Error);
    }
}
