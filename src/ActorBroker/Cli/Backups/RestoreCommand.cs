using System.CommandLine;
using ActorBroker.Backup;
using ActorBroker.Backup.Restoring;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Backups;

/// <summary><c>restore</c>: verifies a backup and writes it to a cluster.</summary>
internal sealed class RestoreCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly BackupLocationOptions location = new();
    private readonly TopicSelection selection = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<string?> rename = CommonOptions.Text("--as", "name", "Restore a single topic under this name.");
    private readonly Option<int?> generation = CommonOptions.Number(
        "--generation", "Restore a single topic as it was before it was recreated or truncated. Default: the newest generation.");
    private readonly Option<int?> replicas = CommonOptions.Number(
        "--replication-factor", "The replication factor of new topics. Default: the original, limited to the number of brokers.");
    private readonly Option<string[]> configs = CommonOptions.Texts("--config", "name=value", "Override a setting of the restored topics.");
    private readonly Option<bool> deleted = CommonOptions.Flag(
        "--include-deleted", "Also restore records that retention or delete-records had removed from the source by the last backup.");
    private readonly Option<bool> keepOffsets = CommonOptions.Flag(
        "--keep-offsets", "Fail if the cluster cannot preserve offsets, instead of renumbering the records.");
    private readonly Option<bool> renumber = CommonOptions.Flag(
        "--renumber", "Write only the committed records, from offset 0. Connectors and queries come back stopped.");
    private readonly Option<bool> noGroups = CommonOptions.Flag("--no-groups", "Skip group offsets and group settings.");
    private readonly Option<bool> noUsers = CommonOptions.Flag("--no-users", "Skip users. Implied by --topic and --include.");
    private readonly Option<bool> noAcls = CommonOptions.Flag("--no-acls", "Skip ACLs. Implied by --topic and --include.");
    private readonly Option<bool> noLinks = CommonOptions.Flag(
        "--no-links", "Skip cluster links, so that their mirrors become writable. Implied by --topic and --include.");
    private readonly Option<bool> noSettings = CommonOptions.Flag(
        "--no-settings", "Skip quotas and dynamic broker settings. Implied by --topic and --include.");
    private readonly Option<bool> abandon = CommonOptions.Flag(
        "--abandon", "Delete the topics that an interrupted restore has left unfinished. Needs no backup.");
    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Check the backup and the cluster without changing anything.");

    public static Command Build(CommandContext context)
    {
        var self = new RestoreCommand(context);
        var command = new Command("restore", "Verify a backup and restore it to a cluster, or resume an interrupted restore.")
        {
            self.location, self.selection.Names, self.selection.Include, self.selection.Exclude, self.rename, self.generation,
            self.replicas, self.configs, self.deleted, self.keepOffsets, self.renumber, self.noGroups, self.noUsers, self.noAcls,
            self.noLinks, self.noSettings, self.abandon, self.dryRun, self.access, self.json,
        };
        command.SetAction((arguments, cancellation) =>
            arguments.GetValue(self.abandon) ? self.AbandonAsync(arguments, cancellation) : self.RunAsync(arguments, cancellation));
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var request = ReadRequest(arguments);
        using var progress = new TransferProgress(context);
        await using var backup = await location.OpenReaderAsync(arguments, progress, cancellation);
        using var client = new BatchClient(access.Settings(arguments).Admin());
        var saved = backup.Manifest.Topics.Select(static topic => topic.Name);
        request = request with { Topics = selection.Apply(arguments, saved, "the backup") };
        if (request.Topics.Count != 1 && (request.Generation is not null || request.NewName is not null))
        {
            throw CommandException.Usage("--as and --generation apply to a single topic. Select it with --topic.");
        }

        Print(arguments, backup.Manifest, await new RestoreRun(client, backup, progress, request).RunAsync(cancellation), progress);
        return ExitCode.Ok;
    }

    private RestoreRequest ReadRequest(ParseResult arguments)
    {
        if (arguments.GetValue(replicas) is < 1 or > short.MaxValue)
        {
            throw CommandException.Usage($"--replication-factor must be between 1 and {short.MaxValue}.");
        }

        if (arguments.GetValue(keepOffsets) && arguments.GetValue(renumber))
        {
            throw CommandException.Usage("Use either --keep-offsets or --renumber.");
        }

        return new([])
        {
            IsExplicit = selection.IsExplicit(arguments),
            NewName = arguments.GetValue(rename),
            Generation = arguments.GetValue(generation),
            ReplicationFactor = arguments.GetValue(replicas),
            Configs = [.. arguments.GetRequiredValue(configs).Select(text => CommonOptions.Assignment(text, configs.Name))],
            IncludesDeleted = arguments.GetValue(deleted),
            PreservesOffsets = arguments.GetValue(keepOffsets) ? true : arguments.GetValue(renumber) ? false : null,
            Skipped = If(noGroups, RestoreParts.Groups) | If(noUsers, RestoreParts.Users) | If(noAcls, RestoreParts.Acls)
                | If(noLinks, RestoreParts.Links) | If(noSettings, RestoreParts.Settings),
            IsDryRun = arguments.GetValue(dryRun),
        };

        RestoreParts If(Option<bool> flag, RestoreParts part) => arguments.GetValue(flag) ? part : RestoreParts.None;
    }

    private async Task<int> AbandonAsync(ParseResult arguments, CancellationToken cancellation)
    {
        Option[] unrelated =
            [rename, generation, replicas, configs, deleted, keepOffsets, renumber, noGroups, noUsers, noAcls, noLinks, noSettings];
        if (Array.Find(unrelated, option => arguments.GetResult(option) is { Implicit: false }) is { } extra)
        {
            throw CommandException.Usage($"{extra.Name} does not apply to --abandon. Select topics by their names in the cluster.");
        }

        using var client = new BatchClient(access.Settings(arguments).Admin());
        var names = selection.Apply(arguments, await UnfinishedRestore.ListAsync(client, cancellation), "an unfinished restore");
        var isDryRun = arguments.GetValue(dryRun);
        await UnfinishedRestore.DeleteAsync(client, isDryRun ? [] : names, cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(new { DryRun = isDryRun, Abandoned = names.ToList() });
        }
        else
        {
            context.Line(names.Count == 0
                ? "No restore is unfinished."
                : $"{(isDryRun ? "Would delete" : "Deleted")} the unfinished topics {string.Join(", ", names)}.");
        }

        return ExitCode.Ok;
    }

    private void Print(ParseResult arguments, BackupManifest manifest, RestoreReport report, TransferProgress progress)
    {
        var result = new
        {
            DryRun = arguments.GetValue(dryRun),
            report.OffsetsPreserved,
            Consistent = manifest.IsConsistent,
            RecoveryPoint = manifest.CutAt ?? manifest.StartedAt,
            Topics = report.Topics.Select(static topic => new
            {
                Topic = topic.Name,
                Partitions = topic.Logs.Count,
                topic.ReplicationFactor,
                Records = topic.Logs.Sum(static log => log.Tally.Records),
                topic.AlreadyRestored,
                EndOffsets = topic.Logs.Select(static log => log.EndOffset),
                AbortedTransactions = topic.Link is null ? topic.Logs.Sum(static log => log.Tally.UndecidedTransactions) : 0,
            }),
            Missing = report.Topics.SelectMany(static topic => topic.Logs.SelectMany((log, index) =>
                log.Gaps().Select(gap => new { Topic = topic.Name, Partition = index, gap.From, gap.To }))),
            report.Groups,
            report.Users,
            report.Acls,
            report.Quotas,
            report.Settings,
            report.Links,
            report.Stopped,
            report.NotRestored,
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
        context.Line($"Offsets are {(report.OffsetsPreserved ? "preserved" : "renumbered")}. Recovery point: {result.RecoveryPoint:u}; "
            + $"--json lists the end offsets. Aborted open transactions: {result.Topics.Sum(static row => row.AbortedTransactions)}.");
        var outcome = result.DryRun ? "Dry run: nothing was changed."
            : report.NotRestored.Count + report.Stopped.Count == 0 ? "The restore is complete."
            : $"The restore has finished with {report.NotRestored.Count} omission(s) and {report.Stopped.Count} stopped object(s); "
                + "see the warnings.";
        context.Line($"{outcome} Groups: {result.Groups}. Users: {result.Users}. ACLs: {result.Acls}. Quotas: {result.Quotas}. "
            + $"Links: {result.Links.Count}.");
    }
}
