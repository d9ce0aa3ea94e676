using ActorBroker.Backup.Remote.Storage;
using ActorBroker.Client;
using ActorBroker.Model.Security;

namespace ActorBroker.Backup.Remote.Points;

/// <summary>Adds one restore point to a series. It changes no point's content and no data file, so runs may overlap.</summary>
internal sealed class PointWriter(BackupStore store, BatchClient client, ITransferProgress progress) : IBackupWriter
{
    private readonly HashSet<string> copiedTopics = [];
    private BackupSeries? series;
    private SeriesLease? lease;
    private SeriesOwner? owner;
    private BackupManifest? previous;
    private HashSet<Guid> storedFiles = [];
    private HashSet<Guid> topicIds = [];

    /// <summary>Gets the cluster's tiered store, if the point refers to its segments instead of copying them.</summary>
    public TieredSegments? Tiered { get; init; }

    /// <summary>Gets the retention to apply after the commit; null to delete nothing.</summary>
    public PointRetention? Retention { get; init; }

    /// <summary>Gets whether a cluster without a series may start one next to the points of another cluster.</summary>
    public bool AllowsNewSeries { get; init; }

    /// <summary>Gets whether topics that exist but are not selected stay in the point, as an earlier run copied them.</summary>
    public bool RetainsUnselected { get; init; }

    /// <summary>Gets the point, once it is committed.</summary>
    public RestorePoint? Point { get; private set; }

    public IReadOnlyList<RestorePoint> Expired { get; private set; } = [];

    /// <summary>Gets why retention, or the change of earlier points' key, failed. The point is complete in any case.</summary>
    public string? RetentionError { get; private set; }

    public long MaxFileBytes => FileReuse.MaxFileBytes;

    public KeyRing Keys => store.Keys;

    public bool ReplacesPrevious => false;

    private BackupSeries Series => series ?? throw new InvalidOperationException("The run has not begun.");

    public async Task<(BackupManifest? Completed, BackupManifest? Interrupted)> BeginAsync(
        string clusterId, IReadOnlyList<TopicDescription> topics, CancellationToken cancellation)
    {
        (owner, topicIds) = (SeriesOwner.Of(clusterId, topics), [.. topics.Select(static topic => topic.TopicId)]);
        series = await BackupSeries.FindAsync(store, clusterId, topics, cancellation) ?? await CreateSeriesAsync(owner, cancellation);
        lease = await SeriesLease.AcquireAsync(series, null, cancellation);
        var points = await series.ListPointsAsync(cancellation);
        for (var index = points.Count - 1; index >= 0 && previous is null; index--)
        {
            previous = await FindIntactAsync(points[index].Key, cancellation);
        }

        // A damaged point must not hide its successor.
        var run = points.LastOrDefault()?.Run ?? 0;
        previous = previous is not null ? previous with { Run = run } : run > 0 ? new(clusterId, run, default, []) : null;
        var checkpoint = await FindIntactAsync(series.CheckpointKey, cancellation);
        storedFiles = await series.ListFilesAsync(cancellation);
        return (previous, checkpoint?.Run == run + 1 ? checkpoint : null);
    }

    public async Task<IReadOnlyList<SavedFile>> ChooseFilesAsync(SavedTopic topic, int index, long end, CancellationToken cancellation)
    {
        // A run that plans again also reuses the files of its earlier plan.
        var saved = topic.Partitions[index];
        if (!copiedTopics.Add(topic.Name) && index == 0 && !storedFiles.IsSupersetOf(topic.AllFiles().Select(static file => file.Id)))
        {
            storedFiles = await Series.ListFilesAsync(cancellation);
        }

        if (saved.Files.FirstOrDefault(file => file.To > saved.StartOffset && IsMissing(file)) is { } missing)
        {
            progress.Warn($"{store.NameOf(Series.KeyOf(missing.Id))} is missing, so earlier points of {topic.Name}-{index} may be damaged. "
                + "This run copies its records again.");
        }

        if (index == 0 && Tiered is not null && topic.Setting("remote.storage.enable") == "true"
            && !await Tiered.HasAsync(topic, cancellation))
        {
            progress.Warn($"{Tiered.Store.Location} has no segments of the tiered topic {topic.Name}, so all its records are copied.");
        }

        var references = Tiered is null || topic.IsCompacted() ? [] : await Tiered.ReferAsync(client, topic, index, end, cancellation);
        return FileReuse.Choose(saved, topic.IsCompacted(), references, storedFiles);
    }

    public IBackupFile CreateFile(Guid id) => new BufferedUpload(store, Series.KeyOf(id));

    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SavedFile file, CancellationToken cancellation) =>
        Series.ReadAsync(file, cancellation);

    public bool Retains(SavedTopic earlier)
    {
        if (RetainsUnselected && topicIds.Contains(earlier.TopicId) && !copiedTopics.Contains(earlier.Name)
            && !earlier.AllFiles().Any(IsMissing))
        {
            return true;
        }

        progress.Warn($"Generation {earlier.Generation} of topic {earlier.Name} was deleted, replaced or left out, and is not in this "
            + "point. To restore it, choose an earlier point with --point.");
        return false;
    }

    public Task CheckpointAsync(BackupManifest manifest, CancellationToken cancellation) =>
        store.PutManifestAsync(Series.CheckpointKey, manifest, cancellation);

    public async Task CommitAsync(BackupManifest manifest, CancellationToken cancellation)
    {
        storedFiles = await Series.ListFilesAsync(cancellation);
        if (lease!.HasLapsed || manifest.AllFiles().Any(IsMissing))
        {
            throw new BackupException($"Files of this backup were deleted from {store.Location} while it ran, or were unprotected for "
                + "several minutes. Earlier points are unchanged. Run the backup again.");
        }

        var hasReferences = manifest.AllFiles().Any(static file => file.Segment is not null);
        manifest = manifest with { TieredStore = hasReferences ? Tiered?.Store.Location ?? previous?.TieredStore : null };
        var point = RestorePoint.Of(Series.Name, manifest);
        await Series.SetOwnerAsync(owner!, cancellation);
        await store.PutManifestAsync(point.Key, manifest, cancellation);
        Point = point;
        try
        {
            await store.DeleteAsync([Series.CheckpointKey], cancellation);
            Expired = Retention is null ? [] : await Retention.ApplyAsync(Series, point, lease, cancellation);
        }
        catch (BackupException error)
        {
            RetentionError = $"Failed to delete old backups: {error.Message}";
            progress.Warn(RetentionError);
        }

        if (Keys.ActiveId is not null && previous is { KeyId: null })
        {
            progress.Warn($"Earlier points in {store.Location} are not encrypted. Their files stay readable until the points are deleted.");
        }

        if (Keys.ActiveId is not null && Keys.Ids.Count() > 1)
        {
            await RenewEarlierPointsAsync(cancellation);
        }
    }

    public ValueTask DisposeAsync() => lease?.DisposeAsync() ?? ValueTask.CompletedTask;

    private bool IsMissing(SavedFile file) => file.Segment is null && !storedFiles.Contains(file.Id);

    /// <summary>Puts the encrypted points under the active key. The lease keeps the files of a point that expires meanwhile.</summary>
    private async Task RenewEarlierPointsAsync(CancellationToken cancellation)
    {
        foreach (var point in await Series.ListPointsAsync(cancellation))
        {
            try
            {
                if (await Series.FindManifestAsync(point.Key, cancellation) is { KeyId: { } id } manifest && id != Keys.ActiveId)
                {
                    await store.PutManifestAsync(point.Key, manifest, cancellation);
                }
            }
            catch (BackupException error) when (error.MissingKey is { } id && Keys.IsLost(id))
            {
                // The operator has given up this point.
            }
            catch (BackupException error)
            {
                RetentionError = $"Point {point.Id} may still need an earlier encryption key. {error.Message}";
                progress.Warn(RetentionError);
            }
        }
    }

    private async Task<BackupSeries> CreateSeriesAsync(SeriesOwner cluster, CancellationToken cancellation)
    {
        // Otherwise an empty cluster's point would become the latest, and a restore would choose it.
        if (!AllowsNewSeries && await BackupSeries.ListAllPointsAsync(store, cancellation) is [.., var latest])
        {
            throw new BackupException(
                $"{store.Location} has the backups of another cluster, up to {latest.StartedAt:u}, so this cluster writes nothing there. "
                + "Rebuild it from them with 'actorbroker restore', use another prefix, or run 'actorbroker backup --new-series' once.");
        }

        return await BackupSeries.CreateAsync(store, cluster, cancellation);
    }

    /// <summary>Skips a damaged manifest, so that it does not stop all later backups.</summary>
    private async Task<BackupManifest?> FindIntactAsync(string key, CancellationToken cancellation)
    {
        var bytes = await store.FindAsync(key, cancellation);
        try
        {
            return bytes is null ? null : BackupDocument.DecodeManifest(store.NameOf(key), bytes, Keys);
        }
        catch (BackupException error) when (error.MissingKey is not { } id || Keys.IsLost(id))
        {
            progress.Warn($"This run does not build on {store.NameOf(key)}. {error.Message}");
            return null;
        }
    }
}
