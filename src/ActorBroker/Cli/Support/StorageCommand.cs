using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Migration;
using ActorBroker.Storage.Files;

namespace ActorBroker.Cli.Support;

/// <summary><c>storage import</c> and <c>storage export</c>: log directories from Apache Kafka, and back.</summary>
internal sealed class StorageCommand
{
    private readonly CommandContext context;
    private readonly Func<StorageTransfer, Func<TransferRequest, CancellationToken, TransferReport>> direction;
    private readonly Option<string[]> from = CommonOptions.Texts(
        "--from", "directory", "A log directory of the stopped node (log.dirs). Specify all of its directories.");
    private readonly Option<string[]> to = CommonOptions.Texts(
        "--to", "directory", "The destination for each --from directory. It must be empty or not yet exist.");
    private readonly Option<bool> copy = CommonOptions.Flag(
        "--copy", "Copy all files. By default, immutable files are hard-linked if both directories are on the same file system.");
    private readonly Option<bool> recover = CommonOptions.Flag(
        "--recover",
        "Accept a directory that was not shut down cleanly. On first start, the node checks the logs and truncates incomplete writes.");
    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Run all checks and show the plan without changing anything.");
    private readonly Option<string?> kafkaVersion = CommonOptions.Word(
        "--kafka-version",
        $"The oldest Kafka release that must open the directories. Default: {ExportTarget.Default.Version}.",
        [.. ExportTarget.All.Select(static target => target.Version)]);
    private readonly Option<bool> json = CommonOptions.Json();

    private StorageCommand(CommandContext context, Func<StorageTransfer, Func<TransferRequest, CancellationToken, TransferReport>> direction) => (this.context, this.direction) = (context, direction);

    public static Command Build(CommandContext context) => new(
        "storage", "Format data directories, and migrate them between Apache Kafka and ActorBroker.")
    {
        new StorageCommand(context, static transfer => transfer.Import).Verb(
            new Command(
                "import", "Create ActorBroker data directories from Apache Kafka 4 (KRaft) log directories. The source is not modified.")),
        new StorageCommand(context, static transfer => transfer.Export).ExportVerb(),
        new StorageRepairCommand(context).Build(),
        new StorageFormatCommand(context).RandomUuid(),
        new StorageFormatCommand(context).Format(),
        new StorageFormatCommand(context).Info(),
        new RecoverMetadataCommand(context).Build(),
        new AcceptLossCommand(context).Build(),
    };

    private Command ExportVerb() => Verb(
        new Command("export", "Create Apache Kafka log directories from a node's data directories. The source is not modified.")
        {
            kafkaVersion,
        });

    private Command Verb(Command command)
    {
        foreach (var option in new Option[] { from, to, copy, recover, dryRun, json })
        {
            command.Add(option);
        }

        command.SetAction((arguments, cancellation) => Task.Run(() => Run(arguments, cancellation), cancellation));
        return command;
    }

    private int Run(ParseResult arguments, CancellationToken cancellation)
    {
        var request = new TransferRequest(Paths(arguments, from), Paths(arguments, to))
        {
            CopiesAll = arguments.GetValue(copy),
            TakesUnclosed = arguments.GetValue(recover),
            IsDryRun = arguments.GetValue(dryRun),
            Target = ExportTarget.All.FirstOrDefault(target => target.Version == arguments.GetValue(kafkaVersion), ExportTarget.Default),
        };
        try
        {
            var report = direction(new StorageTransfer(RealFileSystem.Instance, TimeProvider.System, ShowProgress))(request, cancellation);
            context.EndProgress();
            Print(report, request, arguments.GetValue(json));
            return ExitCode.Ok;
        }
        catch (MigrationException error)
        {
            context.EndProgress();
            throw new CommandException($"{error.Message}.");
        }
    }

    /// <summary>To a person each percent, to others each tenth.</summary>
    private void ShowProgress(long done, long total)
    {
        var steps = context.IsTerminal ? 100 : 10;
        context.Progress($"{done * steps / Math.Max(total, 1) * (100 / steps)} % of {Size(total)}");
    }

    private void Print(TransferReport report, TransferRequest request, bool asJson)
    {
        if (asJson)
        {
            context.Json(report);
            return;
        }

        context.Line($"Node {report.NodeId} of cluster {report.ClusterId} (brokers: {report.Brokers}, topics: {report.Topics})");
        context.Table(["WHAT", "#NUMBER"],
        [
            ["replicas on this node", Text(report.Partitions)],
            ["bytes in shared files", Text(report.LinkedBytes)],
            ["bytes copied", Text(report.CopiedBytes)],
            ["users with passwords", Text(report.Users)], ["ACLs", Text(report.Acls)], ["users, clients and addresses with quotas", Text(report.Quotas)], ["delegation tokens", Text(report.Tokens)],
        ]);
        foreach (var note in report.Notes)
        {
            context.Line($"Note: {note}.");
        }

        context.Line(request.IsDryRun ? "Nothing was done (--dry-run)." : $"Done: {string.Join(", ", request.To)}");
    }

    private static string[] Paths(ParseResult arguments, Option<string[]> option) => arguments.GetValue(option) is { Length: > 0 } given
        ? [.. given.SelectMany(static list => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))]
        : throw CommandException.Usage($"{option.Name} is required.");

    private static string Size(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / (1024.0 * 1024):N1} MiB");

    private static string Text(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
