using System.Security.Cryptography;
using System.Text;
using ActorBroker.Backup.Remote.Storage;
using ActorBroker.Client;

namespace ActorBroker.Backup.Remote.Points;

/// <summary>The folder with the points of one cluster, and the data files that they share. No other cluster changes it.</summary>
internal sealed class BackupSeries(BackupStore store, string name)
{
    private const string Prefix = "series-";
    private const int HashLength = 12;
    private const int BlockBytes = 4 * 1024 * 1024;
    private const string DataSuffix = ".batches";

    public BackupStore Store => store;

    public string Name => name;

    public string CheckpointKey => $"{name}/checkpoint.json";

    public string LeaseFolder => $"{name}/leases/";

    private string OwnerKey => $"{name}/series.json";

    public static async Task<List<BackupSeries>> ListAsync(BackupStore store, CancellationToken cancellation) =>
    [
        .. (await store.ListAsync("", cancellation))
            .Where(static folder => folder.Length == Prefix.Length + HashLength + 1 && folder.StartsWith(Prefix, StringComparison.Ordinal)
                && folder.EndsWith('/'))
            .Order(StringComparer.Ordinal).Select(folder => new BackupSeries(store, folder[..^1])),
    ];

    /// <summary>Returns the points of all series, the oldest first.</summary>
    public static async Task<List<RestorePoint>> ListAllPointsAsync(BackupStore store, CancellationToken cancellation)
    {
        List<List<RestorePoint>> all = [];
        foreach (var series in await ListAsync(store, cancellation))
        {
            all.Add(await series.ListPointsAsync(cancellation));
        }

        return [.. all.OrderBy(static points => points.LastOrDefault()?.StartedAt).SelectMany(static points => points)];
    }

    /// <summary>Returns the series of a cluster; null if it has none.</summary>
    public static async Task<BackupSeries?> FindAsync(
        BackupStore store, string clusterId, IReadOnlyList<TopicDescription> topics, CancellationToken cancellation)
    {
        foreach (var series in await ListAsync(store, cancellation))
        {
            if ((await series.FindOwnerAsync(cancellation))?.Matches(clusterId, topics) == true)
            {
                return series;
            }
        }

        return null;
    }

    /// <summary>Starts a cluster's series. Two nodes that do so concurrently choose the same name.</summary>
    public static async Task<BackupSeries> CreateAsync(BackupStore store, SeriesOwner owner, CancellationToken cancellation)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{owner.ClusterId}/{owner.TopicIds.FirstOrDefault(Guid.NewGuid())}"));
        var series = new BackupSeries(store, Prefix + Convert.ToHexStringLower(hash)[..HashLength]);
        await series.SetOwnerAsync(owner, cancellation);
        return series;
    }

    public string KeyOf(Guid file) => $"{name}/data/{file}{DataSuffix}";

    public Task<SeriesOwner?> FindOwnerAsync(CancellationToken cancellation) =>
        store.FindAsync(OwnerKey, SeriesJson.Default.SeriesOwner, cancellation);

    public Task SetOwnerAsync(SeriesOwner owner, CancellationToken cancellation) =>
        store.PutAsync(OwnerKey, owner, SeriesJson.Default.SeriesOwner, cancellation);

    public async Task<BackupManifest?> FindManifestAsync(string key, CancellationToken cancellation) =>
        await store.FindAsync(key, cancellation) is { } bytes ? BackupDocument.DecodeManifest(store.NameOf(key), bytes, store.Keys) : null;

    /// <inheritdoc cref="IBackupReader.ReadAsync"/>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SavedFile file, CancellationToken cancellation)
    {
        var key = KeyOf(file.Id);
        return new BatchBlocks(file, store.NameOf(key), BlockBytes, (start, buffer, token) => store.ReadAsync(key, start, buffer, token))
            .ReadAsync(cancellation);
    }

    /// <summary>Returns the points in the order of their runs, which does not depend on the nodes' clocks.</summary>
    public async Task<List<RestorePoint>> ListPointsAsync(CancellationToken cancellation) =>
    [
        .. (await store.ListAsync($"{name}/points/", cancellation)).Select(key => RestorePoint.Parse(name, key)).OfType<RestorePoint>()
            .OrderBy(static point => (point.Run, point.StartedAt)),
    ];

    public async Task<HashSet<Guid>> ListFilesAsync(CancellationToken cancellation) =>
    [
        .. (await store.ListAsync($"{name}/data/", cancellation))
            .Select(static key => key.EndsWith(DataSuffix, StringComparison.Ordinal) && Guid.TryParse(key[..^DataSuffix.Length], out var id)
                ? id
                : (Guid?)null)
            .OfType<Guid>(),
    ];
}
