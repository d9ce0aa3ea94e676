namespace ActorBroker.Backup.Remote.Points;

/// <summary>Deletes the old points of a series, and then the data files that no other point lists.</summary>
/// <param name="MinPoints">The number of latest points that are kept whatever their age. At least 1.</param>
/// <param name="MaxAge">The age, relative to the point that was just committed, from which the other points expire.</param>
internal sealed record PointRetention(int MinPoints, TimeSpan MaxAge)
{
    /// <summary>Freeing files reads every manifest, so it waits until at least one point in this many has expired.</summary>
    private const int BatchDivisor = 10;

    /// <param name="points">The points of a series, the oldest first.</param>
    public List<RestorePoint> FindExpired(IReadOnlyList<RestorePoint> points, RestorePoint committed)
    {
        var expired = points.SkipLast(MinPoints)
            .Where(point => point.Run < committed.Run && (MaxAge == TimeSpan.Zero || committed.StartedAt - point.StartedAt >= MaxAge))
            .ToList();
        return MaxAge == TimeSpan.Zero || expired.Count >= points.Count / BatchDivisor ? expired : [];
    }

    /// <summary>Returns the points that it has deleted.</summary>
    /// <param name="lease">The lease of the run that committed the point.</param>
    public async Task<List<RestorePoint>> ApplyAsync(
        BackupSeries series, RestorePoint committed, SeriesLease lease, CancellationToken cancellation)
    {
        var points = await series.ListPointsAsync(cancellation);
        var expired = FindExpired(points, committed);
        var readers = await lease.ReadOthersAsync(cancellation);
        expired.RemoveAll(point => readers.Exists(reader => reader.Point == point.Id));
        await series.Store.DeleteAsync(expired.Select(static point => point.Key), cancellation);
        if (expired.Count > 0 || points.Count <= BatchDivisor)
        {
            await DeleteUnusedFilesAsync(series, lease, cancellation);
        }

        return expired;
    }

    /// <summary>
    /// The order of the listings makes this safe without a lock. A run that starts after the leases were read uploads files that are not
    /// among the candidates, and reuses only files of the manifests that are read afterwards.
    /// </summary>
    private static async Task DeleteUnusedFilesAsync(BackupSeries series, SeriesLease lease, CancellationToken cancellation)
    {
        var unused = await series.ListFilesAsync(cancellation);
        if ((await lease.ReadOthersAsync(cancellation)).Count > 0)
        {
            return;
        }

        // A run commits its point before it deletes its checkpoint, so the checkpoint is read first.
        await SpareAsync(series.CheckpointKey);
        foreach (var point in Enumerable.Reverse(await series.ListPointsAsync(cancellation)).TakeWhile(_ => unused.Count > 0))
        {
            await SpareAsync(point.Key);
        }

        await series.Store.DeleteAsync(unused.Select(series.KeyOf), cancellation);

        async Task SpareAsync(string key) =>
            unused.ExceptWith((await series.FindManifestAsync(key, cancellation))?.AllFiles().Select(static file => file.Id) ?? []);
    }
}
