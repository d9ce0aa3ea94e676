namespace ActorBroker.Connect;

/// <summary>Keeps a connection open between a task's runs on one worker, where closing it has a cost. This class is thread-safe.</summary>
internal sealed class RetainedConnection : IAsyncDisposable
{
    private IAsyncDisposable? kept;
    private volatile bool isDisposed;

    public IAsyncDisposable? Take() => Interlocked.Exchange(ref kept, null);

    public async ValueTask KeepAsync(IAsyncDisposable connection)
    {
        if (Interlocked.Exchange(ref kept, connection) is { } earlier)
        {
            await earlier.DisposeAsync().ConfigureAwait(false);
        }

        if (isDisposed)
        {
            await ReleaseAsync().ConfigureAwait(false);
        }
    }

    public ValueTask ReleaseAsync() => Take()?.DisposeAsync() ?? default;

    public ValueTask DisposeAsync()
    {
        isDisposed = true;
        return ReleaseAsync();
    }
}
