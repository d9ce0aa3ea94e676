using System.Text.RegularExpressions;
using ActorBroker.Backup.Remote.Points;
using ActorBroker.Backup.Remote.Storage;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Security;
using ActorBroker.Services.Runtime;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Backup.Remote.Scheduling;

/// <summary>One backup of the whole cluster by a node, which logs its progress.</summary>
internal sealed class ScheduledRun(ServiceContext context, Func<IReadOnlyList<ExportedCredential>?> readUsers, ILogger logger)
    : ITransferProgress
{
    private const int MaxConcurrentPartitions = 2;
    private const int ProgressIntervalMs = 60_000;

    private readonly Lock gate = new();
    private readonly string location = context.Options.Backup.Store!;
    private (string Name, long Total, string Unit) phase = ("", 0, "");
    private long done;
    private long loggedAtMs;

    /// <summary>Returns why retention failed after a successful run, or null.</summary>
    public async Task<string?> BackUpAsync(CancellationToken cancellation)
    {
        var (options, tiering) = (context.Options.Backup, context.Options.Tiering);
        var exclude = options.Exclude is null ? null : new Regex($"^(?:{options.Exclude})$", RegexOptions.NonBacktracking);
        var maxAge = options.RetentionMs < 0 ? TimeSpan.MaxValue : TimeSpan.FromMilliseconds(options.RetentionMs);
        using var store = BackupStore.Open(location, options.S3, options.Azure, context.Time, context.Node.Keys);
        using var tiered =
            options.RefersToTieredSegments ? BackupStore.Open(tiering.Store!, tiering.S3, tiering.Azure, context.Time) : null;
        using var client = new BatchClient(new ClientOptions
        {
            BootstrapServers = context.Self.BootstrapServers, Connect = context.Self.Connect, ClientId = "actorbroker-backup",
        });
        await using var writer = new PointWriter(store, client, this)
        {
            Tiered = tiered is null ? null : new(tiered),
            Retention = context.Time.IsChecked() ? new(options.MinPoints, maxAge) : null,
        };
        var request = new BackupRequest(names => names.Where(name => exclude?.IsMatch(name) != true))
        {
            ReadUsers = _ => readUsers() ?? throw new BackupException("The node has no metadata, so it cannot read the users."),
            Acls = AclCapture.IfEnabled,
            WaitsForRestore = true,
        };
        var (manifest, previous) = await new BackupRun(client, () => writer, this).RunAsync(request, cancellation);
        var added = manifest.AllFiles().ExceptBy(previous?.AllFiles().Select(static file => file.Id) ?? [], static file => file.Id);
        var newBytes = added.Where(static file => file.Segment is null).Sum(static file => file.Bytes);
        BackupTrace.Completed(logger, writer.Point!.Id, location, manifest.Topics.Count, newBytes, writer.Expired.Count);
        return writer.RetentionError;
    }

    public Task RunAsync<T>(
        (string Name, long Total, string Unit) next, IEnumerable<T> partitions, Func<T, CancellationToken, ValueTask> process,
        CancellationToken cancellation)
    {
        (phase, done, loggedAtMs) = (next, 0, context.Time.NowMs());
        var limits = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentPartitions, CancellationToken = cancellation };
        return Parallel.ForEachAsync(partitions, limits, process);
    }

    public void Advance(long amount)
    {
        lock (gate)
        {
            done += amount;
            if (context.Time.NowMs() - loggedAtMs >= ProgressIntervalMs)
            {
                loggedAtMs = context.Time.NowMs();
                BackupTrace.Progressed(logger, location, done, phase.Total, phase.Unit);
            }
        }
    }

    public void Warn(string warning) => BackupTrace.Warned(logger, location, warning);
}
