using ActorBroker.Tiering.Copying;
using ActorBroker.Tiering.Reading;
using ActorBroker.Tiering.Restoring;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Hosting;

/// <summary>Runs the parts of tiered storage on one broker. Without a store, it only applies retention.</summary>
internal sealed class TieringHost : IAsyncDisposable
{
    private readonly CancellationTokenSource stopping = new();
    private readonly List<Task> tasks = [];
    private readonly TieringContext context;
    private readonly SegmentCache cache;

    public TieringHost(TieringContext context)
    {
        this.context = context;
        cache = new SegmentCache(context);
        context.Partitions.RemoteTier = context.Options.IsEnabled ? new RemoteLogReader(context, cache) : null;
    }

    public RemoteStoreAdmin Admin => field ??= new(context, stopping.Token);

    /// <summary>Starts the background tasks, once the broker has registered.</summary>
    public void Start()
    {
        Run("copying", new RemoteLogManager(context).RunAsync);
        if (context.Options.IsEnabled)
        {
            Run("monitoring", new RemoteStoreMonitor(context).RunAsync);
            Run("cache expiry", cache.ExpireAsync);
            Run("deleting", new RemoteDeleter(context).RunAsync);
            Run("marker repair", new MarkerRepair(context).RunAsync);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cache.Dispose();
        context.Store.Dispose();
    }

    private void Run(string name, Func<CancellationToken, Task> part) => tasks.Add(Task.Run(() => SuperviseAsync(name, part)));

    private async Task SuperviseAsync(string name, Func<CancellationToken, Task> part)
    {
        for (var failures = 1; ; failures++)
        {
            try
            {
                await part(stopping.Token).ConfigureAwait(false);
                return;
            }
            catch (Exception error) when (!stopping.IsCancellationRequested)
            {
                RemoteStoreTrace.TaskFailed(context.Log, error, name);
            }

            await Task.Delay(context.Backoff(failures), context.Time, stopping.Token).ConfigureAwait(false);
        }
    }
}
