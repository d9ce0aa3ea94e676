using ActorBroker.Tests.Cli;
using static ActorBroker.Tests.Backups.BackupClusters;

namespace ActorBroker.Tests.Backups;

/// <summary>A backup job keeps running after its cluster has been replaced by an empty one with the same id.</summary>
public sealed class RebuiltClusterTests : IAsyncLifetime
{
    private readonly DirectoryInfo directory = Scratch.Create("rebuilt");
    private readonly RunningNode lost = NewNode();
    private readonly RunningNode rebuilt = NewNode();

    private string Manifest => File.ReadAllText(Path.Combine(directory.FullName, "backup.json"));

    public async Task InitializeAsync()
    {
        await Task.WhenAll(lost.InitializeAsync(), rebuilt.InitializeAsync());
        await RunAsync(lost, "topics create orders");
        await RunAsync(lost, "acls add --allow-principal User:shop --operation Read --topic orders");
        Assert.Equal(0, (await lost.Run("secret-password\n", "users", "add", "shop")).ExitCode);
        await Eventually.Holds(async () => Succeeded(await BackUpAsync(lost, "--acls --users")).GetProperty("users").GetInt32() == 1);
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(lost.DisposeAsync(), rebuilt.DisposeAsync());
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task The_backup_is_unchanged_until_it_has_been_restored()
    {
        var before = Manifest;

        Failed(await BackUpAsync(rebuilt, "--acls --users"), "lacks topic orders");
        await RunAsync(rebuilt, "topics create orders");
        Failed(await BackUpAsync(rebuilt, "--users"), "lacks user shop");
        Failed(await BackUpAsync(rebuilt, "--acls --topic orders"), "lacks an ACL of User:shop");
        Assert.Equal(before, Manifest);

        Succeeded(await rebuilt.Run("", "restore", "--dir", directory.FullName, "--json"));
        await Eventually.Holds(async () => (await BackUpAsync(rebuilt, "--acls --users")).ExitCode == 0);
        var continued = Succeeded(await BackUpAsync(rebuilt, "--acls --users"));
        Assert.Equal((1, 1), (continued.GetProperty("users").GetInt32(), continued.GetProperty("acls").GetInt32()));
    }

    [Fact]
    public async Task The_original_cluster_can_delete_its_ACLs_and_replace_its_topics()
    {
        await RunAsync(lost, "acls remove --allow-principal User:shop --operation Read --topic orders --force");
        await Eventually.Holds(async () => Succeeded(await BackUpAsync(lost, "--acls")).GetProperty("acls").GetInt32() == 0);

        await RunAsync(lost, "topics delete orders --yes");
        await RunAsync(lost, "topics create invoices");

        Assert.Equal(2, Succeeded(await BackUpAsync(lost, "--topic invoices")).GetProperty("topics").GetArrayLength());
    }

    [Fact]
    public async Task A_backup_without_topics_recognizes_its_cluster_by_a_credential_or_an_ACL()
    {
        await RunAsync(lost, "topics delete orders --yes");
        await RunAsync(lost, "acls add --allow-principal User:admin --operation Read --topic orders");
        Assert.Equal(0, (await lost.Run("admin-password\n", "users", "add", "admin")).ExitCode);
        await Eventually.Holds(async () =>
        {
            directory.Delete(recursive: true);
            var saved = Succeeded(await BackUpAsync(lost, "--acls --users"));
            return (saved.GetProperty("topics").GetArrayLength(), saved.GetProperty("users").GetInt32()) == (0, 2);
        });
        var before = Manifest;

        Assert.Equal(0, (await rebuilt.Run("admin-password\n", "users", "add", "admin")).ExitCode);
        Failed(await BackUpAsync(rebuilt, "--acls"), "lacks an ACL");
        await RunAsync(rebuilt, "acls add --allow-principal User:admin --operation Read --topic orders");
        Failed(await BackUpAsync(rebuilt, "--acls --users"), "lacks user");
        Assert.Equal(before, Manifest);

        await RunAsync(lost, "acls remove --allow-principal User:shop --operation Read --topic orders --force");
        await Eventually.Holds(async () => Succeeded(await BackUpAsync(lost, "--acls")).GetProperty("acls").GetInt32() == 1);
        await RunAsync(lost, "users remove shop");
        await Eventually.Holds(async () => Succeeded(await BackUpAsync(lost, "--users")).GetProperty("users").GetInt32() == 1);
    }

    private static RunningNode NewNode() => new()
    {
        Settings = ["node.cluster-id=the-shop", "authorizer.type=standard", "super.users=User:ANONYMOUS"],
    };

    private static async Task RunAsync(RunningNode node, string command)
    {
        var run = await node.Run("", command.Split(' '));
        Assert.True(run.ExitCode == 0, run.Error);
    }

    private Task<CommandRun> BackUpAsync(RunningNode node, string options)
    {
        string[] users = options.Contains("--users", StringComparison.Ordinal) ? ["--data-dir", node.DataDirectory] : [];
        return node.Run("", ["backup", "--dir", directory.FullName, "--json", .. options.Split(' '), .. users]);
    }
}
