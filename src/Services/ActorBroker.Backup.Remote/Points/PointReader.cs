using ActorBroker.Backup.Remote.Storage;
using ActorBroker.Client;

namespace ActorBroker.Backup.Remote.Points;

/// <summary>Reads one restore point, and protects it from retention meanwhile. It owns its stores.</summary>
internal sealed class PointReader : IBackupReader
{
    private readonly BackupStore store;
    private readonly ITransferProgress progress;
    private SeriesLease? lease;
    private TieredSegments? tiered;

    private PointReader(BackupStore store, ITransferProgress progress) => (this.store, this.progress) = (store, progress);

    public RestorePoint Point { get; private set; } = null!;

    public string Location => $"point {Point.Id} in {store.Location}";

    public bool IsRemote => true;

    public BackupManifest Manifest { get; private set; } = null!;

    public IReadOnlyList<MissingRange> Missing { get; private set; } = [];

    private BackupSeries Series => new(store, Point.Series);

    /// <param name="wanted">A point's id, a time, or null for the latest point.</param>
    /// <param name="openTiered">Opens the tiered store that the point names, if it refers to segments.</param>
    public static async Task<PointReader> OpenAsync(
        BackupStore store, string? wanted, Func<string, BackupStore> openTiered, ITransferProgress progress, CancellationToken cancellation)
    {
        var reader = new PointReader(store, progress);
        try
        {
            await reader.LoadAsync(wanted, cancellation);
            if (reader.Manifest.TieredStore is { } location)
            {
                await reader.CheckReferencesAsync(new TieredSegments(openTiered(location)), cancellation);
            }

            return reader;
        }
        catch
        {
            await reader.DisposeAsync();
            throw;
        }
    }

    public string NameOf(SavedFile file) => file.Segment is { } key ? tiered!.Store.NameOf(key) : store.NameOf(Series.KeyOf(file.Id));

    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SavedFile file, CancellationToken cancellation) =>
        file.Segment is null ? Series.ReadAsync(file, cancellation) : tiered!.ReadAsync(file, cancellation);

    public async Task RecordRebuildAsync(BatchClient client, CancellationToken cancellation)
    {
        try
        {
            var clusterId = (await client.Admin.DescribeClusterAsync(cancellation)).ClusterId ?? "";
            var topics = await client.Admin.ListTopicsAsync(includeInternal: true, cancellation);
            _ = await BackupSeries.FindAsync(store, clusterId, topics, cancellation)
                ?? await BackupSeries.CreateAsync(store, SeriesOwner.Of(clusterId, topics), cancellation);
        }
        catch (Exception error) when (error is BackupException or KafkaException)
        {
            progress.Warn($"Before the restored cluster can back up to {store.Location}, run 'actorbroker backup --new-series' once. "
                + error.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await ReleaseAsync();
        tiered?.Store.Dispose();
        store.Dispose();
    }

    private ValueTask ReleaseAsync() => Interlocked.Exchange(ref lease, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task LoadAsync(string? wanted, CancellationToken cancellation)
    {
        // A listed point can be absent: it has just expired, or its write to a directory was interrupted.
        for (HashSet<RestorePoint> absent = []; ; absent.Add(Point))
        {
            var points = await BackupSeries.ListAllPointsAsync(store, cancellation);
            Point = RestorePoint.Choose([.. points.Except(absent)], wanted, store.Location);
            await ReleaseAsync();
            try
            {
                lease = await SeriesLease.AcquireAsync(Series, Point.Id, cancellation);
            }
            catch (BackupException error)
            {
                progress.Warn($"Retention may delete point {Point.Id} while it is being read, if its cluster still runs. {error.Message}");
            }

            if (await Series.FindManifestAsync(Point.Key, cancellation) is { } manifest)
            {
                Manifest = manifest;
                return;
            }
        }
    }

    private async Task CheckReferencesAsync(TieredSegments segments, CancellationToken cancellation)
    {
        tiered = segments;
        List<MissingRange> missing = [];
        foreach (var topic in Manifest.Topics)
        {
            for (var index = 0; index < topic.Partitions.Length; index++)
            {
                var saved = topic.Partitions[index];
                if (saved.Files.All(static file => file.Segment is null))
                {
                    continue;
                }

                var stored = await ListSegmentsAsync(segments, topic, index, cancellation);
                var gone = saved.Files.Where(file => file.Segment is { } key && !stored.Contains(key)).ToList();
                topic.Partitions[index] = saved with { Files = [.. saved.Files.Except(gone)] };
                foreach (var file in gone)
                {
                    var range = new MissingRange(topic.Name, topic.Generation, index, Math.Max(file.From, saved.StartOffset), file.To);
                    if (missing is [.., var last] && last == range with { From = last.From, To = range.From })
                    {
                        missing[^1] = last with { To = range.To };
                    }
                    else
                    {
                        missing.Add(range);
                    }
                }
            }
        }

        Missing = missing;
    }

    private static async Task<HashSet<string>> ListSegmentsAsync(
        TieredSegments segments, SavedTopic topic, int index, CancellationToken cancellation)
    {
        try
        {
            return [.. (await segments.ListAsync(topic, index, cancellation)).Keys];
        }
        catch (BackupException error)
        {
            throw new BackupException($"{error.Message} The backup refers to segments in that store. If it has moved, set --tiered-store. "
                + "If it is lost, set --tiered-store to an empty directory to restore the other records.");
        }
    }
}
