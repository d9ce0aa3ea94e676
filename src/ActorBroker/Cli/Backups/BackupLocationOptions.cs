using System.CommandLine;
using ActorBroker.Backup;
using ActorBroker.Backup.Remote.Points;
using ActorBroker.Backup.Remote.Storage;
using ActorBroker.Cli.Options;
using ActorBroker.Configuration;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Cli.Backups;

/// <summary>The options that locate a backup: a directory, or a point in an object store.</summary>
internal sealed class BackupLocationOptions
{
    private readonly Option<string?> store = CommonOptions.Text(
        "--store", "url", "An object store with restore points: s3://BUCKET/PREFIX, azure://CONTAINER/PREFIX, or an existing directory.");
    private readonly Option<string[]> s3 = CommonOptions.Texts(
        "--s3", "name=value", "A setting under backup.s3, such as endpoint=URL or region=NAME.");
    private readonly Option<string[]> azure = CommonOptions.Texts(
        "--azure", "name=value", "A setting under backup.azure, such as account-name=NAME.");
    private readonly Option<string[]> nodeConfig = CommonOptions.Texts(
        "--node-config", "file", "A node's HOCON file, which supplies the stores and credentials under backup and tiering.");

    private readonly Option<string?> keysFile = CommonOptions.Text(
        "--keys-file", "file", "The encryption keys; the first encrypts. Default: those of --node-config or the node's variables.");

    private KeyRing? keys;

    public Option<string?> Directory { get; } = CommonOptions.Text("--dir", "directory", "The backup directory.");

    public Option<string?> Point { get; } = CommonOptions.Text(
        "--point", "id|time", "The restore point to read, or the last one before a time such as 2030-01-31T12:00Z. Default: the latest.");

    public Option<string?> TieredStore { get; } = CommonOptions.Text(
        "--tiered-store", "url", "The store of the tiered segments that a point refers to. Default: as in the point, or tiering.store.");

    /// <summary>Rejects the first of the options that is on the command line.</summary>
    public static void Reject(ParseResult arguments, string reason, params Option[] options)
    {
        if (Array.Find(options, option => arguments.GetResult(option) is { Implicit: false }) is { } given)
        {
            throw CommandException.Usage($"{given.Name} {reason}.");
        }
    }

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { Directory, store, s3, azure, nodeConfig, keysFile, Point, TieredStore })
        {
            command.Add(option);
        }
    }

    /// <summary>Returns the backup directory; null if the options name an object store.</summary>
    public string? FindDirectory(ParseResult arguments)
    {
        if (arguments.GetValue(Directory) is null
            && (arguments.GetValue(store) is not null || arguments.GetRequiredValue(nodeConfig) is not []))
        {
            return null;
        }

        var root = arguments.GetValue(Directory) is { Length: > 0 } path
            ? path
            : throw CommandException.Usage("--dir is required, or --store or --node-config for an object store.");
        Reject(arguments, "cannot be combined with --dir", store, s3, azure, nodeConfig, Point, TieredStore);
        return BucketLocation.Parse(root) is not null ? throw CommandException.Usage("Use --store for a bucket.") : root;
    }

    /// <summary>Returns the keys of the backup. An empty variable is an error, because the backup would silently be in the clear.</summary>
    public KeyRing ReadKeys(ParseResult arguments)
    {
        const string Variable = "ACTORBROKER__ENCRYPTION__KEYS";
        var process = ((CommandInvocation)arguments.InvocationConfiguration).Context;
        try
        {
            return keys ??= arguments.GetValue(keysFile) is { } path ? EncryptionBinder.ReadFile(path)
                : process.FindVariable(Variable) is { } text ? EncryptionBinder.Parse(text, Variable)
                : process.FindVariable($"{Variable}_FILE") is { } file ? EncryptionBinder.ReadFile(file)
                : arguments.GetRequiredValue(nodeConfig) is [] ? KeyRing.Empty
                : Load(arguments, null).Encryption.Keys;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw CommandException.Usage($"Failed to read the encryption keys: {error.Message}");
        }
    }

    public BackupStore OpenStore(ParseResult arguments)
    {
        var options = Load(arguments, arguments.GetValue(store)).Backup;
        return options.Store is null
            ? throw CommandException.Usage(
                $"{string.Join(", ", arguments.GetRequiredValue(nodeConfig))} does not set backup.store. Add --store.")
            : BackupStore.Open(options.Store, options.S3, options.Azure, TimeProvider.System, ReadKeys(arguments));
    }

    /// <summary>Opens the tiered store with the node's settings for tiering, or else with those of the backup.</summary>
    /// <param name="recorded">The store that a point names; null for a new backup.</param>
    public BackupStore OpenTieredStore(ParseResult arguments, string? recorded)
    {
        var tiering = Load(arguments, arguments.GetValue(store)).Tiering;
        var location = arguments.GetValue(TieredStore) ?? recorded ?? tiering.Store
            ?? throw CommandException.Usage("Name the cluster's tiered store with --tiered-store or --node-config.");
        if (BucketLocation.Parse(location) is { } bucket && BucketLocation.Parse(tiering.Store)?.IsAzure == bucket.IsAzure)
        {
            return BackupStore.Open(location, tiering.S3, tiering.Azure, TimeProvider.System);
        }

        var parsed = Load(arguments, location).Backup;
        return BackupStore.Open(parsed.Store!, parsed.S3, parsed.Azure, TimeProvider.System);
    }

    public async Task<IBackupReader> OpenReaderAsync(ParseResult arguments, ITransferProgress progress, CancellationToken cancellation)
    {
        IBackupReader reader = FindDirectory(arguments) is { } root
            ? BackupDirectory.OpenForReading(root, ReadKeys(arguments))
            : await PointReader.OpenAsync(
                OpenStore(arguments), arguments.GetValue(Point), recorded => OpenTieredStore(arguments, recorded), progress, cancellation);
        try
        {
            if (ReadKeys(arguments).ActiveId is not null && reader.Manifest.KeyId is null)
            {
                progress.Warn($"{reader.Location} is not encrypted, so the key does not prove that it is unchanged.");
            }

            return reader;
        }
        catch
        {
            await reader.DisposeAsync();
            throw;
        }
    }

    /// <summary>Reads the settings as a node does, so that environment variables can supply the secrets.</summary>
    private BrokerOptions Load(ParseResult arguments, string? location)
    {
        var sets = new[] { s3, azure }.SelectMany(
            option => arguments.GetRequiredValue(option).Select(text => CommonOptions.Assignment(text, option.Name)),
            static (option, setting) => $"backup.{option.Name.TrimStart('-')}.{setting.Key}={setting.Value}").ToList();
        if (location is not null)
        {
            sets.Add($"backup.store={(location.Contains("://", StringComparison.Ordinal) ? location : Path.GetFullPath(location))}");
        }

        try
        {
            var sources = new SettingSources
            {
                ConfigFiles = arguments.GetRequiredValue(nodeConfig), Sets = sets, Environment = Environment.GetEnvironmentVariables(),
            };
            return OptionsLoader.Load(sources).Options;
        }
        catch (OptionsException error)
        {
            throw CommandException.Usage(error.Message
                .Replace("--set backup.s3.", "--s3 ", StringComparison.Ordinal)
                .Replace("--set backup.azure.", "--azure ", StringComparison.Ordinal)
                .Replace("--set backup.store=", "--store ", StringComparison.Ordinal));
        }
    }
}

internal static class BackupLocationExtensions
{
    /// <summary>Lets a command's initializer list the location among its options.</summary>
    public static void Add(this Command command, BackupLocationOptions location) => location.AddTo(command);
}
