namespace ActorBroker.Tests.Cli;

/// <summary>Exports and imports the data that ActorBroker stores in tagged fields of Kafka's records.</summary>
public sealed class StorageRoundTripTests : IAsyncLifetime
{
    private const string Range = "010.0.0.0/8";

    private readonly string[] dataDirectories = ["original"];
    private readonly RunningNode node;

    public StorageRoundTripTests() => node = new RunningNode
    {
        SubDirectories = dataDirectories,
        Settings = ["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"],
    };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Theory]
    [InlineData("4.3", true)]
    [InlineData("4.4", false)]
    public async Task A_description_and_a_range_with_leading_zeros_survive(string kafkaVersion, bool reportsRange)
    {
        Succeeded(await node.Run("", "topics", "--create", "--topic", "in"));
        Succeeded(await node.Run(
            "", "acls", "--add", "--allow-principal", "User:alice", "--allow-host", Range, "--operation", "read", "--topic", "in"));
        await StreamsCalls.StoreDescriptionAsync(node.EndPoint, "app", "in");

        await node.Restart(whileStopped: async () =>
        {
            var report = Succeeded(await CommandRun.Of(
                "storage", "export", "--from", PathOf("original"), "--to", PathOf("kafka"), "--kafka-version", kafkaVersion));
            Assert.Equal(reportsRange, report.Contains(Range));
            Succeeded(await CommandRun.Of("storage", "import", "--from", PathOf("kafka"), "--to", PathOf("imported")));
            dataDirectories[0] = "imported";
        });

        Assert.Equal(["read", "count"], await StreamsCalls.DescribedNodesAsync(node.EndPoint, "app"));
        Assert.Contains(Range, Succeeded(await node.Run("", "acls", "--list")));
        await Eventually.Holds(async () => (await ExplainAsync("10.1.2.3")).ExitCode == 0);
        await Eventually.Holds(async () => (await ExplainAsync("8.1.2.3")).Out.Contains("may not Read"));
    }

    private static string Succeeded(CommandRun run)
    {
        var (code, output, error) = run;
        Assert.True(code == 0, error);
        return output + error;
    }

    private string PathOf(string name) => Path.Combine(node.DataDirectory, name);

    private Task<CommandRun> ExplainAsync(string host) => CommandRun.Of(
        "acls", "--why", "--principal", "User:alice", "--operation", "read", "--topic", "in", "--host", host,
        "--data-dir", PathOf("imported"));
}
