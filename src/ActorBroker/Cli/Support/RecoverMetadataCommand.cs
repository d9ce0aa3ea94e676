using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Node;
using ActorBroker.Storage.Checkpoints;

namespace ActorBroker.Cli.Support;

/// <summary><c>storage recover-metadata</c>: rebuilds a damaged metadata journal of which no intact copy exists.</summary>
internal sealed class RecoverMetadataCommand(CommandContext context)
{
    private readonly Option<string[]> directories = CommonOptions.Texts(
        "--data-dir", "directory", "A data directory of the stopped node. Specify all of its directories.");
    private readonly Option<string[]> partitions = CommonOptions.Texts(
        "--partitions", "topic=count", "The partition count of a topic that is rebuilt without some of its directories.");
    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Show what can be recovered without changing anything.");
    private readonly Option<bool> force = CommonOptions.Flag(
        "--force", "Recover without a journal, or one of several controllers. Its metadata then replaces that of all others.");

    public Command Build()
    {
        var command = new Command("recover-metadata", "Rebuild a damaged metadata journal of which no controller has an intact copy.")
        {
            directories, partitions, dryRun, force,
        };
        command.SetAction(Run);
        return command;
    }

    private int Run(ParseResult arguments)
    {
        if (arguments.GetValue(directories) is not { Length: > 0 } given)
        {
            throw CommandException.Usage("--data-dir is required.");
        }

        var recovery = new MetadataRecovery(line => context.Line(line))
        {
            IsDryRun = arguments.GetValue(dryRun),
            IsForced = arguments.GetValue(force),
        };
        foreach (var text in arguments.GetValue(partitions) ?? [])
        {
            if (text.Split('=') is not [var topic, var number] || !ushort.TryParse(number, out var count) || count == 0)
            {
                throw CommandException.Usage($"--partitions needs a topic and a count from 1 to 65535, as in orders=12, but got '{text}'.");
            }

            recovery.PartitionCounts[topic] = count;
        }

        try
        {
            recovery.Run([.. given.Select(Path.GetFullPath).Distinct()]);
            return ExitCode.Ok;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or CorruptFileException or UnauthorizedAccessException)
        {
            throw new CommandException($"Failed to recover the metadata: {e.Message}.");
        }
    }
}
