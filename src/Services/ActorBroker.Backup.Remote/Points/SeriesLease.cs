using ActorBroker.Model;

namespace ActorBroker.Backup.Remote.Points;

/// <summary>
/// An object that keeps retention from deleting any data file of a series while a backup or restore runs. Leases do not exclude each
/// other, so they need no conditional write.
/// </summary>
internal sealed class SeriesLease : IAsyncDisposable
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RenewInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The holder relies on only half of the lifetime. The rest allows for clocks that differ.</summary>
    private static readonly TimeSpan ReliableTime = Lifetime / 2;

    private readonly CancellationTokenSource released = new();
    private readonly BackupSeries series;
    private readonly string? point;
    private Task renewing = Task.CompletedTask;
    private long renewedAtMs;
    private volatile bool hasLapsed;

    private SeriesLease(BackupSeries series, string? point) =>
        (this.series, this.point, Key) = (series, point, $"{series.LeaseFolder}{Guid.NewGuid()}.json");

    public string Key { get; }

    /// <summary>Gets whether retention may have ignored the lease at some time.</summary>
    public bool HasLapsed =>
        hasLapsed || Time.GetUtcNow().ToUnixTimeMilliseconds() - Volatile.Read(ref renewedAtMs) > ReliableTime.TotalMilliseconds;

    private TimeProvider Time => series.Store.Time;

    /// <param name="point">The id of a point that must not expire either.</param>
    public static async Task<SeriesLease> AcquireAsync(BackupSeries series, string? point, CancellationToken cancellation)
    {
        var lease = new SeriesLease(series, point);
        lease.renewedAtMs = await lease.WriteAsync(cancellation);
        lease.renewing = lease.RenewAsync(lease.released.Token);
        return lease;
    }

    /// <summary>Returns the other leases that are still valid, and deletes the expired ones.</summary>
    public async Task<List<LeaseDocument>> ReadOthersAsync(CancellationToken cancellation)
    {
        List<LeaseDocument> valid = [];
        var names = await series.Store.ListAsync(series.LeaseFolder, cancellation);
        foreach (var key in names.Select(name => series.LeaseFolder + name).Where(key => key != Key))
        {
            var lease = await series.Store.FindAsync(key, SeriesJson.Default.LeaseDocument, cancellation);
            if (lease?.ExpiresAt > Time.GetUtcNow())
            {
                valid.Add(lease);
            }
            else if (lease is not null)
            {
                await series.Store.DeleteAsync([key], cancellation);
            }
        }

        return valid;
    }

    public async ValueTask DisposeAsync()
    {
        await released.CancelAsync();
        await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A lease that cannot be deleted expires.
        using var timeout = Time.Timeout(ReleaseTimeout);
        await series.Store.DeleteAsync([Key], timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<long> WriteAsync(CancellationToken cancellation)
    {
        var now = Time.GetUtcNow();
        await series.Store.PutAsync(Key, new LeaseDocument(now + Lifetime, point), SeriesJson.Default.LeaseDocument, cancellation);
        return now.ToUnixTimeMilliseconds();
    }

    private async Task RenewAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(RenewInterval, Time, cancellation);
            try
            {
                var writtenAtMs = await WriteAsync(cancellation);
                hasLapsed = HasLapsed;
                Volatile.Write(ref renewedAtMs, writtenAtMs);
            }
            catch (BackupException)
            {
                // The next attempt may succeed in time.
            }
        }
    }
}
