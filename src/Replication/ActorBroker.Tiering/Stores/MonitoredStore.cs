using ActorBroker.ObjectStorage;

namespace ActorBroker.Tiering.Stores;

/// <summary>Gives every request a timeout and a uniform error, and records its outcome in <see cref="RemoteStoreHealth"/>.</summary>
/// <param name="open">Creates the store on first use, and again after it has failed to.</param>
/// <param name="location">The store's URL or path, for messages.</param>
internal sealed class MonitoredStore(Func<IObjectStore> open, string? location, TimeSpan timeout, TimeProvider time) : IObjectStore
{
    /// <summary>A copy within the store reports no progress, so it gets one timeout for each part of this size.</summary>
    private const int CopyBytesPerTimeout = 64 << 20;

    private IObjectStore? store;
    private object? gate;

    /// <summary>Gets what records the outcomes; null if the caller handles each failure itself.</summary>
    public RemoteStoreHealth? Health { get; init; }

    /// <summary>Gets the setting that a message about a timeout names, if there is one.</summary>
    public string? TimeoutSetting { get; init; }

    private IObjectStore Inner => LazyInitializer.EnsureInitialized(ref store, ref gate, open);

    public Task PutAsync(string key, ObjectContent content, CancellationToken cancellation) => RunAsync(
        StoreAccess.Write, key, timeout, (extend, token) => Inner.PutAsync(key, content with { OnProgress = extend }, token), cancellation);

    public Task<byte[]> GetAsync(string key, CancellationToken cancellation) =>
        RunAsync(StoreAccess.Read, key, timeout, (_, token) => Inner.GetAsync(key, token), cancellation).Unwrap();

    public Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        RunAsync(StoreAccess.Read, key, timeout, (_, token) => Inner.ReadAsync(key, position, destination, token), cancellation);

    public Task CopyAsync(string source, string target, long size, uint crc, CancellationToken cancellation) => RunAsync(
        StoreAccess.Write, target, timeout * (1 + (size / CopyBytesPerTimeout)),
        (_, token) => Inner.CopyAsync(source, target, size, crc, token), cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation) =>
        RunAsync(StoreAccess.Delete, key, timeout, (_, token) => Inner.DeleteAsync(key, token), cancellation);

    public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) =>
        RunAsync(StoreAccess.List, "objects", timeout, (_, token) => Inner.ListAsync(prefix, continuation, token), cancellation).Unwrap();

    public void Dispose() => store?.Dispose();

    private async Task<TTask> RunAsync<TTask>(
        StoreAccess access, string subject, TimeSpan limit, Func<Action, CancellationToken, TTask> call, CancellationToken cancellation)
        where TTask : Task
    {
        // Not disposed, because the timer may fire while the request completes.
        var expiry = new CancellationTokenSource();
        using var link = cancellation.Register(expiry.Cancel);
        using var timer = time.CreateTimer(_ => expiry.Cancel(), null, limit, Timeout.InfiniteTimeSpan);
        try
        {
            var request = call(() => timer.Change(limit, Timeout.InfiniteTimeSpan), expiry.Token);
            await request.ConfigureAwait(false);
            Health?.OnSuccess(access);
            return request;
        }
        catch (Exception error) when (error is not ObjectStoreException { IsDamage: true })
        {
            cancellation.ThrowIfCancellationRequested();
            var setting = TimeoutSetting is null ? "" : $" ({TimeoutSetting})";
            var reason = expiry.IsCancellationRequested ? $"No progress within {limit.TotalMilliseconds} ms{setting}."
                : error is HttpRequestException ? error.GetBaseException().Message
                : error.Message;
            var message = $"Failed to {access.ToString().ToLowerInvariant()} {subject} in the remote store {location}: {reason}";
            Health?.OnFailure(access, message);
            throw new ObjectStoreException(message, error);
        }
    }
}
