using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;

namespace ActorBroker.Cli.Support;

/// <summary><c>storage repair</c>: removes damaged batches from the logs of a stopped node.</summary>
internal sealed class StorageRepairCommand(CommandContext context)
{
    private readonly Option<string?> dataDir = new("--data-dir")
    {
        Description = "A data directory of the stopped node.",
        HelpName = "directory",
    };

    private readonly Option<string[]> partitions =
        CommonOptions.Texts("--partition", "topic-index", "A partition to repair. Repeatable; required unless --dry-run is given.");

    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "List the damage without changing anything.");

    public Command Build()
    {
        var command = new Command("repair", "Drop damaged records that no replica can supply, and keep the rest of their logs.")
        {
            dataDir, partitions, dryRun,
        };
        command.SetAction((arguments, cancellation) => Task.Run(() => Run(arguments, cancellation), cancellation));
        return command;
    }

    private int Run(ParseResult arguments, CancellationToken cancellation)
    {
        var (directory, isDryRun) = (Path.GetFullPath(CommonOptions.Required(arguments, dataDir)), arguments.GetValue(dryRun));
        var names = arguments.GetValue(partitions) ?? [];
        if (names.Length == 0 && !isDryRun)
        {
            throw new CommandException(
                "Name the partitions to repair with --partition; --dry-run lists the damaged ones. Leave out those that another replica "
                + "has intact: the node repairs them without loss.");
        }

        List<DroppedRange> dropped;
        try
        {
            dropped = new DirectoryRepair(RealFileSystem.Instance, directory, isDryRun).Run(names, cancellation);
        }
        catch (Exception error) when (error is LogDirectoryException or IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"Failed to repair the logs: {error.Message}.");
        }

        if (dropped.Count == 0)
        {
            context.Line($"No records have to be dropped from {directory}.");
            return ExitCode.Ok;
        }

        context.Table(["FILE", "#POSITION", "#BYTES", "#FIRST-OFFSET", "#LAST-OFFSET"], [.. dropped.Select(ToRow)]);
        context.Line(isDryRun
            ? "Nothing was done (--dry-run)."
            : $"These records were dropped. The original segments are kept with the suffix {DirectoryRepair.BackupSuffix}.");
        return ExitCode.Ok;
    }

    private static string[] ToRow(DroppedRange range) =>
        [range.File, Text(range.Position), Text(range.Bytes), Text(range.FirstOffset), range.LastOffset is { } last ? Text(last) : "end"];

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
