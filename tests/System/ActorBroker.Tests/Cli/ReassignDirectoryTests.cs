using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.Tests.Cli;

public sealed class ReassignDirectoryTests : IAsyncLifetime
{
    private readonly RunningNode node = new() { SubDirectories = ["a", "b"] };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task Cancel_stops_a_move_between_log_directories()
    {
        await node.Run("", "topics", "create", "large");
        await node.Run(string.Concat(Enumerable.Repeat(new string('x', 500_000) + "\n", 20)), "produce", "large");
        var target = node.SubDirectories.Select(name => Path.Combine(node.DataDirectory, name))
            .Single(static path => !Directory.Exists(Path.Combine(path, "large-0")));
        var plan = Path.Combine(node.DataDirectory, "plan.json");
        await File.WriteAllTextAsync(
            plan,
            $$"""{"partitions":[{"topic":"large","partition":0,"replicas":[1],"log_dirs":[{{JsonSerializer.Serialize(target)}}]}]}""");
        await node.Run("", "reassign", "execute", plan, "--replica-alter-log-dirs-throttle", "1000");
        await HasStatus("running");

        var run = await node.Run("", "reassign", "cancel", plan, "--json");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal("""[{"topic":"large","partition":0,"broker":1}]""", JsonNode.Parse(run.Out)!["directories"]!.ToJsonString());
        await HasStatus("different");

        Task HasStatus(string status) => Eventually.Holds(
            async () =>
            {
                var verified = await node.Run("", "reassign", "verify", plan, "--json", "--preserve-throttles");
                return (string?)JsonNode.Parse(verified.Out)!["directories"]![0]!["status"] == status;
            },
            $"the move is {status}");
    }
}
