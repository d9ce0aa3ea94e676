using System.CommandLine;
using ActorBroker.Backup;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Backups;

/// <summary>The options that locate a backup.</summary>
internal sealed class BackupLocationOptions
{
    private readonly Option<string?> directory = CommonOptions.Text("--dir", "directory", "The backup directory.");

    public void AddTo(Command command) => command.Add(directory);

    public Task<IBackupReader> OpenReaderAsync(ParseResult arguments, ITransferProgress progress, CancellationToken cancellation) =>
        Task.FromResult<IBackupReader>(BackupDirectory.OpenForReading(CommonOptions.Required(arguments, directory)));
}

internal static class BackupLocationExtensions
{
    /// <summary>Lets a command's initializer list the location among its options.</summary>
    public static void Add(this Command command, BackupLocationOptions location) => location.AddTo(command);
}
