using System.CommandLine;
using ActorBroker.Backup;
using ActorBroker.Cli.Options;
using ActorBroker.Model.Security;
using ActorBroker.Node.Status;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace ActorBroker.Cli.Backups;

/// <summary><c>backup</c>: copies topics from a running cluster to a directory, or verifies such a directory.</summary>
internal sealed class BackupCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly TopicSelection topics = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<string?> path = CommonOptions.Text(
        "--dir", "directory", "The backup directory. Later runs add only new records.");
    private readonly Option<bool> acls = CommonOptions.Flag("--acls", "Include all ACLs.");
    private readonly Option<bool> users = CommonOptions.Flag(
        "--users", "Include SCRAM users with their password hashes. Requires --data-dir.");
    private readonly Option<string?> dataDir = CommonOptions.Text(
        "--data-dir", "directory", "For --users: a data directory of a broker that is running on this machine.");
    private readonly Option<bool> verify = CommonOptions.Flag(
        "--verify", "Check an existing backup and list its contents, without a cluster.");

    public static Command Build(CommandContext context)
    {
        var self = new BackupCommand(context);
        var command = new Command("backup", "Back up topics, their settings and group offsets from a running cluster to a directory.")
        {
            self.path, self.topics.Names, self.topics.Include, self.topics.Exclude, self.acls, self.users, self.dataDir, self.verify,
            self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private static IReadOnlyList<ExportedCredential> ExportUsers(string dataDirectory, string clusterId)
    {
        if (StatusSocket.ExportCredentials(dataDirectory) is not { Credentials: { } credentials })
        {
            throw new CommandException($"Failed to read users from a broker in {dataDirectory}. "
                + "Check that the broker is running this release, and run the backup as the broker's OS user.");
        }

        var owner = MetaProperties.TryRead(RealFileSystem.Instance, dataDirectory)?.ClusterId;
        return owner == clusterId ? credentials : throw new CommandException(
            $"The broker in {dataDirectory} belongs to cluster {owner}, not {clusterId}. Check --data-dir.");
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var root = CommonOptions.Required(arguments, path);
        if (arguments.GetValue(verify) && (arguments.GetValue(users) || arguments.GetValue(acls)))
        {
            throw CommandException.Usage("--verify always checks the users and ACLs in the backup. Remove --users and --acls.");
        }

        if (arguments.GetValue(users) != arguments.GetValue(dataDir) is not null)
        {
            throw CommandException.Usage(
                "Use --users together with --data-dir, on a broker's machine. Clients cannot read password hashes.");
        }

        using var progress = new TransferProgress(context);
        if (arguments.GetValue(verify))
        {
            await VerifyAsync(arguments, root, progress, cancellation);
            return ExitCode.Ok;
        }

        try
        {
            await BackUpAsync(arguments, root, progress, cancellation);
            return ExitCode.Ok;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"Failed to write the backup in {root}: {error.Message.TrimEnd('.')}. "
                + "Earlier runs are intact. Check the free space and permissions, then run the command again.");
        }
    }

    private async Task BackUpAsync(ParseResult arguments, string root, TransferProgress progress, CancellationToken cancellation)
    {
        using var client = new BatchClient(access.Settings(arguments).Admin());
        var request = new BackupRequest(available => topics.Apply(arguments, available, "the cluster"))
        {
            IsExplicit = topics.IsExplicit(arguments),
            ReadUsers = arguments.GetValue(dataDir) is { } node ? clusterId => ExportUsers(node, clusterId) : null,
            Acls = arguments.GetValue(acls) ? AclCapture.Required : AclCapture.None,
        };
        IBackupWriter? writer = null;
        try
        {
            var run = new BackupRun(client, () => writer = BackupDirectory.OpenForWriting(root), progress);
            var (manifest, previous) = await run.RunAsync(request, cancellation);
            Print(arguments, manifest, previous, progress, "complete");
        }
        finally
        {
            await (writer?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    private async Task VerifyAsync(ParseResult arguments, string root, TransferProgress progress, CancellationToken cancellation)
    {
        using var directory = BackupDirectory.OpenForReading(root);
        var manifest = directory.Manifest;
        var selected = topics.Apply(arguments, manifest.Topics.Select(static topic => topic.Name), "the backup");
        manifest = manifest with { Topics = [.. manifest.Topics.Where(topic => selected.Contains(topic.Name))] };
        var logs = manifest.Topics.SelectMany(static topic => topic.Partitions).Select(saved => new SavedLog(directory, saved, 0));
        await SavedLog.VerifyAsync([.. logs], progress, cancellation);
        Print(arguments, manifest, manifest, progress, "intact");
    }

    private void Print(ParseResult arguments, BackupManifest manifest, BackupManifest? previous, TransferProgress progress, string state)
    {
        var known = (previous?.AllFiles() ?? []).Select(static file => file.Id).ToHashSet();
        var rows = manifest.Topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal).Select(topic => new
        {
            Topic = topic.Name,
            topic.Generation,
            Partitions = topic.Partitions.Length,
            Groups = topic.Partitions.SelectMany(static saved => saved.Groups).DistinctBy(static offset => offset.Group).Count(),
            Bytes = topic.AllFiles().Sum(static file => file.Bytes),
            NewBytes = topic.AllFiles().Where(file => !known.Contains(file.Id)).Sum(static file => file.Bytes),
        }).ToList();
        var (userCount, aclCount) = (manifest.Users?.DistinctBy(static user => user.Name).Count() ?? 0, manifest.Acls?.Count ?? 0);
        if (arguments.GetValue(json))
        {
            context.Json(new
            {
                manifest.ClusterId, manifest.Run, manifest.StartedAt, Topics = rows, Users = userCount, Acls = aclCount, progress.Warnings,
            });
            return;
        }

        context.Table(
            ["TOPIC", "#GENERATION", "#PARTITIONS", "#GROUPS", "#BYTES", "#NEW-BYTES"],
            rows.Select(static row =>
                new[] { row.Topic, $"{row.Generation}", $"{row.Partitions}", $"{row.Groups}", $"{row.Bytes}", $"{row.NewBytes}" }));
        context.Line($"The backup of {manifest.StartedAt:u} is {state}. Users: {userCount}. ACLs: {aclCount}.");
    }
}
