using System.CommandLine;
using ActorBroker.Backup;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Backups;

/// <summary><c>restore</c>: verifies a backup and writes it to a cluster.</summary>
internal sealed class RestoreCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly TopicSelection selection = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<string?> path = CommonOptions.Text("--dir", "directory", "The backup directory.");
    private readonly Option<string?> rename = CommonOptions.Text("--as", "name", "Restore a single topic under this name.");
    private readonly Option<int?> generation = CommonOptions.Number(
        "--generation", "Restore a single topic as it was before it was recreated or truncated. Default: the newest generation.");
    private readonly Option<int?> replicas = CommonOptions.Number(
        "--replication-factor", "The replication factor of new topics. Default: the original, limited to the number of brokers.");
    private readonly Option<string[]> configs = CommonOptions.Texts("--config", "name=value", "Override a setting of the restored topics.");
    private readonly Option<bool> deleted = CommonOptions.Flag(
        "--include-deleted", "Also restore records that retention or delete-records had removed from the source by the last backup.");
    private readonly Option<bool> noGroups = CommonOptions.Flag("--no-groups", "Skip group offsets.");
    private readonly Option<bool> noUsers = CommonOptions.Flag("--no-users", "Skip users. Implied by --topic and --include.");
    private readonly Option<bool> noAcls = CommonOptions.Flag("--no-acls", "Skip ACLs. Implied by --topic and --include.");
    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Check the backup and the cluster without changing anything.");

    public static Command Build(CommandContext context)
    {
        var self = new RestoreCommand(context);
        var command = new Command("restore", "Verify a backup and restore it to a cluster, or resume an interrupted restore.")
        {
            self.path, self.selection.Names, self.selection.Include, self.selection.Exclude, self.rename, self.generation, self.replicas,
            self.configs, self.deleted, self.noGroups, self.noUsers, self.noAcls, self.dryRun, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var overrides = arguments.GetRequiredValue(configs).Select(text => CommonOptions.Assignment(text, configs.Name)).ToList();
        if (arguments.GetValue(replicas) is < 1 or > short.MaxValue)
        {
            throw CommandException.Usage($"--replication-factor must be between 1 and {short.MaxValue}.");
        }

        using var directory = BackupDirectory.OpenForReading(CommonOptions.Required(arguments, path));
        using var progress = new TransferProgress(context);
        using var client = new BatchClient(access.Settings(arguments).Admin());
        var manifest = directory.RequireManifest();
        var topics = Select(arguments, manifest, progress).Select(topic => new TopicRestore(
            client, progress, topic, arguments.GetValue(rename) ?? topic.Name,
            topic.Partitions.Select(saved => new SavedLog(directory, saved, arguments.GetValue(deleted) ? 0 : saved.StartOffset))))
            .ToList();
        var brokers = (await client.Admin.DescribeClusterAsync(cancellation)).Brokers.Count;
        await SavedLog.VerifyAsync(
            [.. topics.SelectMany(static topic => topic.Partitions).Select(static one => one.Log)], progress, cancellation);
        foreach (var topic in topics)
        {
            await topic.PlanAsync(brokers, arguments.GetValue(replicas), overrides, cancellation);
        }

        var run = new RestoreRun(client, progress, topics, !arguments.GetValue(noGroups))
        {
            Users = selection.IsExplicit(arguments) || arguments.GetValue(noUsers) ? [] : [.. manifest.Users ?? []],
            Acls = selection.IsExplicit(arguments) || arguments.GetValue(noAcls) ? [] : manifest.Acls ?? [],
        };
        await run.CheckAsync(cancellation);
        if (!arguments.GetValue(dryRun))
        {
            await run.WriteAsync(cancellation);
        }

        Print(arguments, topics, run, progress);
        return ExitCode.Ok;
    }

    private IEnumerable<SavedTopic> Select(ParseResult arguments, BackupManifest manifest, TransferProgress progress)
    {
        var names = selection.Apply(arguments, manifest.Topics.Select(static topic => topic.Name), "the backup");
        var wanted = arguments.GetValue(generation);
        if (names.Count != 1 && (wanted is not null || arguments.GetValue(rename) is not null))
        {
            throw CommandException.Usage("--as and --generation apply to a single topic. Select it with --topic.");
        }

        foreach (var name in names)
        {
            var newest = manifest.Newest(name)!;
            var topic = wanted is null ? newest : manifest.Topics.FirstOrDefault(one => one.Name == name && one.Generation == wanted)
                ?? throw new CommandException($"Topic {name} has no generation {wanted}. The newest is {newest.Generation}.");
            if (!arguments.GetValue(deleted)
                && topic.Partitions.Any(static saved => saved.Files.Any(file => file.From < saved.StartOffset)))
            {
                progress.Warn($"Skipping records of topic {name} that the source had deleted. To restore them, use --include-deleted.");
            }

            yield return topic;
        }
    }

    private void Print(ParseResult arguments, List<TopicRestore> topics, RestoreRun run, TransferProgress progress)
    {
        var result = new
        {
            DryRun = arguments.GetValue(dryRun),
            Topics = topics.Select(static topic => new
            {
                Topic = topic.Name,
                Partitions = topic.Partitions.Count,
                topic.ReplicationFactor,
                Records = topic.Partitions.Sum(static partition => partition.Log.Records),
                AlreadyRestored = topic.Partitions.Sum(static partition => partition.Existing),
            }),
            Groups = run.Groups.Count,
            Users = run.Users.DistinctBy(static user => user.Name).Count(),
            Acls = run.Acls.Count,
            progress.Warnings,
        };
        if (arguments.GetValue(json))
        {
            context.Json(result);
            return;
        }

        context.Table(
            ["TOPIC", "#PARTITIONS", "#REPLICAS", "#RECORDS"],
            result.Topics.Select(static row => new[] { row.Topic, $"{row.Partitions}", $"{row.ReplicationFactor}", $"{row.Records}" }));
        var outcome = result.DryRun ? "Dry run: nothing was changed." : "The restore is complete.";
        context.Line($"{outcome} Groups: {result.Groups}. Users: {result.Users}. ACLs: {result.Acls}.");
    }
}
