using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Hosting;

/// <summary>Probes the store periodically, so that an outage is reported even while nothing is copied or read.</summary>
internal sealed class RemoteStoreMonitor
{
    /// <summary>Matches no object, because no topic name contains '='.</summary>
    private const string ProbePrefix = "=probe";

    private readonly TieringContext context;

    public RemoteStoreMonitor(TieringContext context)
    {
        this.context = context;
        context.Meter.CreateObservableGauge(
            "actorbroker.tiering.store.available", () => context.Health.Failure is null ? 1 : 0,
            description: "1 if the latest requests to the remote store succeeded, otherwise 0");
        context.Meter.CreateObservableGauge(
            "actorbroker.tiering.objects.damaged", () => context.Health.Damaged.Count,
            description: "Remote objects that the node found corrupt or missing, up to 10");
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        var interval = TimeSpan.FromMilliseconds(context.Options.TaskIntervalMs);
        while (true)
        {
            context.Metrics.Retain(context.Cluster.Image.Topics.ContainsKey);
            context.Archive.ForgetWrittenTopics();
            try
            {
                await context.Store.ListAsync(ProbePrefix, null, cancellation).ConfigureAwait(false);
                context.Health.Expire(2 * (interval + TimeSpan.FromMilliseconds(context.Options.RequestTimeoutMs)));
            }
            catch (ObjectStoreException)
            {
                // The store has recorded and logged the failure.
            }

            await Task.Delay(interval, context.Time, cancellation).ConfigureAwait(false);
        }
    }
}
