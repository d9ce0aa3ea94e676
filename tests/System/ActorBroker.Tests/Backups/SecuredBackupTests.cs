using System.Text.Json.Nodes;
using ActorBroker.Tests.Cli;
using static ActorBroker.Tests.Backups.BackupClusters;

namespace ActorBroker.Tests.Backups;

public sealed class SecuredBackupTests : IAsyncLifetime
{
    /// <summary>Written by the first release with backups. Never regenerate it. Each user's password is the user's name.</summary>
    private static readonly string Fixture = Path.Combine(Checkout.Root, "tests/System/ActorBroker.Tests/Backups/format-1");

    private readonly DirectoryInfo directory = Scratch.Create("backup");
    private readonly RunningNode node = new()
    {
        Listener = "SASL_PLAINTEXT",
        Settings =
        [
            "first-users=admin:admin", "sasl.enabled.mechanisms=SCRAM-SHA-512", "authorizer.type=standard", "super.users=User:admin",
        ],
    };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync()
    {
        directory.Delete(recursive: true);
        return node.DisposeAsync();
    }

    [Fact]
    public async Task A_format_1_backup_restores_with_users_and_ACLs_that_back_up_unchanged()
    {
        Succeeded(await Run("admin", "restore", "--dir", Fixture, "--json"));
        var read = await Run("alice", "consume", "--topic", "orders", "--group", "billing", "--max-messages", "2", "--timeout-ms", "60000");
        Assert.Equal("three\nfour\n", read.Out);
        Failed(await Run("alice", "restore", "--dir", Fixture, "--exclude", ".*"), "CLUSTER_AUTHORIZATION_FAILED");
        Assert.Contains("keeps the current password", (await Run("admin", "restore", "--dir", Fixture, "--exclude", ".*")).Error);

        string[] backup = ["backup", "--dir", directory.FullName, "--json", "--acls", "--users"];
        Assert.Equal(2, (await Run("admin", backup)).ExitCode);
        Failed(await Run("admin", [.. backup, "--data-dir", directory.FullName]), "Failed to read users");
        Succeeded(await Run("admin", [.. backup, "--data-dir", node.DataDirectory]));

        Assert.ProperSuperset(Entries(Fixture, "users"), Entries(directory.FullName, "users"));
        Assert.Equal(Entries(Fixture, "acls"), Entries(directory.FullName, "acls"));
        if (!OperatingSystem.IsWindows())
        {
            Assert.All(
                directory.GetFiles("*", SearchOption.AllDirectories),
                static file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, file.UnixFileMode));
        }
    }

    private static HashSet<string> Entries(string root, string list) =>
        [.. JsonNode.Parse(File.ReadAllText(Path.Combine(root, "backup.json")))!["backup"]![list]!.AsArray()
            .Select(static one => $"{one}")];

    private Task<CommandRun> Run(string user, params string[] args) => node.Run(
        "",
        [
            .. args, "--command-property", "security.protocol=SASL_PLAINTEXT", "--command-property", "sasl.mechanism=SCRAM-SHA-512",
            "--command-property",
            $"sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"{user}\" password=\"{user}\";",
        ]);
}
