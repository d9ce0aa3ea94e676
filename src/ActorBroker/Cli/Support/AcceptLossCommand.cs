using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;

namespace ActorBroker.Cli.Support;

/// <summary><c>storage accept-loss</c>: lets a stopped node continue without a missing volume, or from a restored copy.</summary>
internal sealed class AcceptLossCommand(CommandContext context)
{
    private readonly Option<string[]> directories = CommonOptions.Texts(
        "--data-dir", "directory", "A data directory of the stopped node. Specify all of its directories.");

    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Show the losses without accepting them.");
    private readonly Option<bool> yes = CommonOptions.Yes();
    private readonly Option<bool> json = CommonOptions.Json();

    private static RealFileSystem Files => RealFileSystem.Instance;

    public Command Build()
    {
        var command = new Command("accept-loss", "Let a node start without a missing volume, or vote with a restored metadata journal.")
        {
            directories, dryRun, yes, json,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var paths = arguments.GetRequiredValue(directories).Select(Path.GetFullPath).Distinct().ToList();
        var first = paths.Find(static path => File.Exists(Path.Combine(path, LogFileNames.MetaProperties)))
            ?? throw CommandException.Usage("--data-dir must name the node's data directories, at least one of which is formatted.");
        using var held = Files.TryLock(Path.Combine(first, LogFileNames.Lock))
            ?? throw new CommandException($"{first} is in use. Stop the node first.");
        var volumes = new NodeVolumes(Files, paths);
        var missing = volumes.FindMissing();
        var restored = paths.FindAll(static path => new OriginMarker(Files, path).IsCopy);
        var losses = string.Join(", and ", missing.Select(static one => $"the data in {one.Path}")
            .Concat(restored.Select(static path => $"metadata changes that are newer than the copy in {path}")));
        var isDryRun = arguments.GetValue(dryRun);
        if (losses != "" && !isDryRun)
        {
            await context.ConfirmAsync($"Give up {losses}?", arguments.GetValue(yes), cancellation);
            volumes.Forget(missing);
            restored.ForEach(static path => new OriginMarker(Files, path).Delete());
        }

        var hasJournal = paths.Exists(static path => Directory.Exists(Path.Combine(path, $"{TopicName.ClusterMetadata}-0")));
        if (missing is not [] && !hasJournal)
        {
            context.Warn("no remaining directory has a metadata journal. If this node is the only controller, run actorbroker storage "
                + "recover-metadata --force on the remaining directories before you start it, or it sets their partitions aside.");
        }

        if (arguments.GetValue(json))
        {
            context.Json(new { DryRun = isDryRun, Missing = missing.Select(static one => one.Path), Restored = restored });
        }
        else
        {
            context.Line(losses == "" ? "No volume is missing or restored."
                : isDryRun ? $"Would give up {losses}."
                : !hasJournal ? $"Gave up {losses}. Read the warning about the metadata before you start the node."
                : $"Gave up {losses}. Start the node, and run actorbroker doctor to find the partitions that had no other copy.");
        }

        return ExitCode.Ok;
    }
}
