using System.Text.Json.Nodes;
using ActorBroker.Cli.Declarations;

namespace ActorBroker.Tests.Cli;

/// <summary>The commands on a new node with the default settings.</summary>
public sealed class UndeleteCommandTests : IAsyncLifetime
{
    private readonly RunningNode node = new() { Settings = ["audit.default-topic=true"] };
    private readonly string name = $"t{Guid.NewGuid():N}";

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task A_deleted_topic_is_listed_and_returns_under_another_name()
    {
        await RunAsync("topics", "create", name);
        await node.Run("first\n", "produce", name);
        await RunAsync("topics", "delete", name);
        await RunAsync("topics", "create", name);

        var listed = JsonNode.Parse(await RunAsync("topics", "list", name, "--deleted", "--json"))!.AsArray();
        var taken = await node.Run("", "topics", "undelete", name);

        Assert.Equal(name, (string?)Assert.Single(listed)!["topic"]);
        Assert.Equal((1, true), (taken.ExitCode, taken.Error.Contains("--as", StringComparison.Ordinal)));
        Assert.Equal($"Undeleted topic {name} as {name}-old.", await RunAsync("topics", "undelete", name, "--as", $"{name}-old"));
        Assert.Equal("first", await RunAsync("consume", $"{name}-old", "--from-beginning", "--max-messages", "1"));
        await Harness.Eventually.Holds(async () =>
            (await node.Run("", "audit", "--search", name)).Out.Contains($"undeleted as {name}-old"));
    }

    [Fact]
    public async Task Protection_is_declared_described_and_exported_and_stops_pruning()
    {
        const string Setting = "actorbroker.deletion.protection";
        var declared = $"topics:\n  - name: {name}\n    config:\n      {Setting}: true\n";
        await RunAsync("topics", "create", name, $"{name}-other");

        Assert.Equal(0, (await node.Run(declared, "apply", "-f", "-")).ExitCode);
        var pruned = await node.Run($"topics: []\n{DeclarationSource.EndMarker}\n", "apply", "-f", "-", "--prune");

        Assert.True(pruned.ExitCode == 0, pruned.Error);
        Assert.Equal(name, await RunAsync("topics", "list", $"{name}.*"));
        Assert.Contains(Setting, await RunAsync("topics", "describe", name));
        Assert.Contains(Setting, await RunAsync("export", "--only", "topics"));
    }

    [Fact]
    public async Task A_purge_destroys_a_topic_that_is_already_deleted()
    {
        await RunAsync("topics", "create", name);
        await RunAsync("topics", "delete", name);

        Assert.Equal($"Purged topic {name}.", await RunAsync("topics", "delete", name, "--purge"));

        Assert.Equal("No deleted topics can return.", await RunAsync("topics", "list", name, "--deleted"));
        Assert.Equal(1, (await node.Run("", "topics", "delete", name, "--purge")).ExitCode);
        Assert.Equal("", await RunAsync("topics", "delete", name, "--purge", "--if-exists"));
        Assert.Contains("There is no deleted topic", (await node.Run("", "topics", "undelete", name)).Error);
    }

    [Theory]
    [InlineData("--list --purge", "--purge requires --delete")]
    [InlineData("--describe --deleted", "--deleted requires --list")]
    [InlineData("--delete --topic x --as y", "--as requires --undelete")]
    [InlineData("undelete x --topic-id 7", "--topic-id: expected an id")]
    public async Task A_misplaced_option_is_rejected(string arguments, string error) =>
        Assert.Contains(error, (await node.Run("", ["topics", .. arguments.Split(' ')])).Error);

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await node.Run("", arguments);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Out.Trim();
    }
}
