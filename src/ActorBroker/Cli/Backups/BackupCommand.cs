using System.CommandLine;
using ActorBroker.Backup;
using ActorBroker.Backup.Remote.Points;
using ActorBroker.Cli.Options;
using ActorBroker.Model.Security;
using ActorBroker.Node.Status;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;
using static ActorBroker.Cli.Backups.BackupLocationOptions;

namespace ActorBroker.Cli.Backups;

/// <summary><c>backup</c>: copies topics from a running cluster to a directory or an object store, or inspects a backup.</summary>
internal sealed class BackupCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly TopicSelection topics = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly BackupLocationOptions location = new();
    private readonly Option<bool> acls = CommonOptions.Flag("--acls", "Include all ACLs.");
    private readonly Option<bool> users = CommonOptions.Flag(
        "--users", "Include SCRAM users with their password hashes. Requires --data-dir.");
    private readonly Option<string?> dataDir = CommonOptions.Text(
        "--data-dir", "directory", "For --users: a data directory of a broker that is running on this machine.");
    private readonly Option<bool> verify = CommonOptions.Flag(
        "--verify", "Check an existing backup and list its contents, without a cluster.");
    private readonly Option<bool> list = CommonOptions.Flag("--list", "List the restore points in an object store, without a cluster.");
    private readonly Option<int?> keepPoints = CommonOptions.Number(
        "--keep-points", "After the backup, delete all but this many of the cluster's restore points. Default: delete none.");
    private readonly Option<bool> referToTiered = CommonOptions.Flag(
        "--refer-to-tiered-segments", "Do not copy tiered segments. Their records are then lost when the tiered store deletes them.");
    private readonly Option<bool> newSeries = CommonOptions.Flag(
        "--new-series", "Start backing up this cluster to a store that has the restore points of another cluster.");

    public static Command Build(CommandContext context)
    {
        var self = new BackupCommand(context);
        var command = new Command("backup", "Back up a running cluster to a directory or a bucket. Later runs add only new records.")
        {
            self.location, self.topics.Names, self.topics.Include, self.topics.Exclude, self.acls, self.users, self.dataDir, self.verify,
            self.list, self.keepPoints, self.referToTiered, self.newSeries, self.access, self.json,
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
        var root = location.FindDirectory(arguments);
        CheckOptions(arguments, root is not null);
        using var progress = new TransferProgress(context);
        if (arguments.GetValue(verify))
        {
            return await VerifyAsync(arguments, progress, cancellation);
        }

        await (arguments.GetValue(list) ? ListAsync(arguments, cancellation)
            : root is null ? BackUpToStoreAsync(arguments, progress, cancellation)
            : BackUpToDirectoryAsync(arguments, root, progress, cancellation));
        return ExitCode.Ok;
    }

    private void CheckOptions(ParseResult arguments, bool isDirectory)
    {
        if (arguments.GetValue(verify) && (arguments.GetValue(users) || arguments.GetValue(acls)))
        {
            throw CommandException.Usage("--verify always checks the users and ACLs in the backup. Remove --users and --acls.");
        }

        if (arguments.GetValue(users) != arguments.GetValue(dataDir) is not null)
        {
            throw CommandException.Usage(
                "Use --users together with --data-dir, on a broker's machine. Clients cannot read password hashes.");
        }

        if (arguments.GetValue(keepPoints) < 1)
        {
            throw CommandException.Usage("--keep-points must be at least 1.");
        }

        Option[] writing = [keepPoints, referToTiered, newSeries];
        if (isDirectory)
        {
            Reject(arguments, "needs --store instead of --dir", [list, .. writing]);
        }
        else if (arguments.GetValue(list))
        {
            Option[] reading = [verify, topics.Names, topics.Include, topics.Exclude, location.Point, location.TieredStore];
            Reject(arguments, "cannot be combined with --list", [users, acls, .. reading, .. writing]);
        }
        else if (arguments.GetValue(verify))
        {
            Reject(arguments, "cannot be combined with --verify", writing);
        }
        else
        {
            Reject(arguments, "needs --verify", location.Point);
            Option[] unused = arguments.GetValue(referToTiered) ? [] : [location.TieredStore];
            Reject(arguments, "needs --verify or --refer-to-tiered-segments", unused);
        }
    }

    private BackupRequest RequestOf(ParseResult arguments) => new(available => topics.Apply(arguments, available, "the cluster"))
    {
        IsExplicit = topics.IsExplicit(arguments),
        ReadUsers = arguments.GetValue(dataDir) is { } node ? clusterId => ExportUsers(node, clusterId) : null,
        Acls = arguments.GetValue(acls) ? AclCapture.Required : AclCapture.None,
    };

    private async Task BackUpToDirectoryAsync(ParseResult arguments, string root, TransferProgress progress, CancellationToken cancellation)
    {
        var keys = location.ReadKeys(arguments);
        BackupDirectory? directory = null;
        try
        {
            using var client = new BatchClient(access.Settings(arguments).Admin());
            var run = new BackupRun(client, () => directory = BackupDirectory.OpenForWriting(root, keys), progress);
            var (manifest, previous) = await run.RunAsync(RequestOf(arguments), cancellation);
            Print(arguments, Outcome.Of(manifest, previous), progress);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"Failed to write the backup in {root}: {error.Message.TrimEnd('.')}. "
                + "Earlier runs are intact. Check the free space and permissions, then run the command again.");
        }
        finally
        {
            directory?.Dispose();
        }
    }

    private async Task BackUpToStoreAsync(ParseResult arguments, TransferProgress progress, CancellationToken cancellation)
    {
        using var store = location.OpenStore(arguments);
        using var tiered = arguments.GetValue(referToTiered) ? location.OpenTieredStore(arguments, null) : null;
        using var client = new BatchClient(access.Settings(arguments).Admin());
        await using var writer = new PointWriter(store, client, progress)
        {
            Tiered = tiered is null ? null : new(tiered),
            Retention = arguments.GetValue(keepPoints) is { } count ? new(count, TimeSpan.Zero) : null,
            AllowsNewSeries = arguments.GetValue(newSeries),
            RetainsUnselected = true,
        };
        var request = RequestOf(arguments) with { WaitsForRestore = true };
        var (manifest, previous) = await new BackupRun(client, () => writer, progress).RunAsync(request, cancellation);
        Print(arguments, Outcome.Of(manifest, previous) with { Point = writer.Point, Expired = writer.Expired }, progress);
    }

    private async Task ListAsync(ParseResult arguments, CancellationToken cancellation)
    {
        using var store = location.OpenStore(arguments);
        var clusters = new Dictionary<string, string?>();
        foreach (var series in await BackupSeries.ListAsync(store, cancellation))
        {
            clusters[series.Name] = (await series.FindOwnerAsync(cancellation))?.ClusterId;
        }

        var points = (await BackupSeries.ListAllPointsAsync(store, cancellation)).ConvertAll(point =>
            new { Point = point.Id, point.Series, ClusterId = clusters.GetValueOrDefault(point.Series), point.Run, point.StartedAt });
        if (arguments.GetValue(json))
        {
            context.Json(new { Points = points });
            return;
        }

        if (points.Count == 0)
        {
            context.Line($"{store.Location} has no restore points. If you expect some, check the bucket and the prefix.");
            return;
        }

        context.Table(
            ["POINT", "STARTED", "CLUSTER", "SERIES"],
            points.Select(static row => new[] { row.Point, $"{row.StartedAt:u}", row.ClusterId ?? "-", row.Series }));
    }

    private async Task<int> VerifyAsync(ParseResult arguments, TransferProgress progress, CancellationToken cancellation)
    {
        await using var reader = await location.OpenReaderAsync(arguments, progress, cancellation);
        var manifest = reader.Manifest;
        var selected = topics.Apply(arguments, manifest.Topics.Select(static topic => topic.Name), "the backup");
        manifest = manifest with { Topics = [.. manifest.Topics.Where(topic => selected.Contains(topic.Name))] };
        var logs = manifest.Topics.SelectMany(static topic => topic.Partitions).Select(saved => new SavedLog(reader, saved, 0));
        await SavedLog.VerifyAsync([.. logs], progress, cancellation);
        var missing = reader.Missing.Where(range => selected.Contains(range.Topic)).ToList();
        foreach (var warning in missing.Select(static range => $"{range}").Concat(manifest.Omissions ?? []))
        {
            progress.Warn(warning);
        }

        var state = missing.Count == 0 ? "intact" : "missing records";
        Print(arguments, new(manifest, manifest, state) { Point = (reader as PointReader)?.Point, Missing = missing }, progress);
        return missing.Count == 0 ? ExitCode.Ok : ExitCode.Failed;
    }

    private void Print(ParseResult arguments, Outcome outcome, TransferProgress progress)
    {
        var (manifest, previous, state) = outcome;
        var known = (previous?.AllFiles() ?? []).Select(static file => file.Id).ToHashSet();
        var rows = manifest.Topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal).Select(topic => new
        {
            Topic = topic.Name,
            topic.Generation,
            Partitions = topic.Partitions.Length,
            Groups = topic.Partitions.SelectMany(static saved => saved.Groups).DistinctBy(static offset => offset.Group).Count(),
            Bytes = topic.AllFiles().Sum(static file => file.Bytes),
            NewBytes = topic.AllFiles().Where(file => file.Segment is null && !known.Contains(file.Id)).Sum(static file => file.Bytes),
            TieredBytes = topic.AllFiles().Where(static file => file.Segment is not null).Sum(static file => file.Bytes),
        }).ToList();
        var (userCount, aclCount) = (manifest.Users?.DistinctBy(static user => user.Name).Count() ?? 0, manifest.Acls?.Count ?? 0);
        if (arguments.GetValue(json))
        {
            context.Json(new
            {
                manifest.ClusterId, manifest.Run, manifest.StartedAt, Topics = rows, Users = userCount, Acls = aclCount, progress.Warnings,
                Point = outcome.Point?.Id, Expired = outcome.Expired.Select(static point => point.Id), outcome.Missing,
                Omissions = manifest.Omissions ?? [], manifest.CutAt, manifest.IsConsistent,
                EncryptionKey = manifest.KeyId, InTheClear = BackupEncryption.ListClearContents(manifest),
            });
            return;
        }

        context.Table(
            ["TOPIC", "#GENERATION", "#PARTITIONS", "#GROUPS", "#BYTES", "#NEW-BYTES"],
            rows.Select(static row =>
                new[] { row.Topic, $"{row.Generation}", $"{row.Partitions}", $"{row.Groups}", $"{row.Bytes}", $"{row.NewBytes}" }));
        context.Line($"The backup of {manifest.StartedAt:u} is {state}. Users: {userCount}. ACLs: {aclCount}.");
        context.Line(manifest.KeyId is { } keyId
            ? $"It is encrypted with the key {keyId}."
            : $"It is not encrypted (see --keys-file). In the clear: {string.Join("; ", BackupEncryption.ListClearContents(manifest))}.");
        if (outcome.Point is { } current)
        {
            var expired = outcome.Expired.Count > 0 ? $" Older points deleted: {outcome.Expired.Count}." : "";
            context.Line($"Restore point: {current.Id}.{expired}");
        }

        if (rows.Sum(static row => row.TieredBytes) is > 0 and var bytes)
        {
            context.Line($"About {bytes} of these bytes are only in the tiered store, and last as long as their topics keep them.");
        }
    }

    private sealed record Outcome(BackupManifest Manifest, BackupManifest? Previous, string State)
    {
        public RestorePoint? Point { get; init; }

        public IReadOnlyList<RestorePoint> Expired { get; init; } = [];

        public IReadOnlyList<MissingRange> Missing { get; init; } = [];

        public static Outcome Of(BackupManifest manifest, BackupManifest? previous) =>
            new(manifest, previous, manifest.Omissions is [_, ..] ? "saved, but lacks what the warnings name" : "complete");
    }
}
