using ActorBroker.Metadata;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Hosting;

/// <summary>Probes the store periodically, so that an outage or a wrong store is reported even while nothing is copied or read.</summary>
internal sealed class RemoteStoreMonitor
{
    /// <summary>Matches no object, because no topic name contains '='.</summary>
    private const string EmptyPrefix = "=probe";

    /// <summary>The position of damage that a listing found, so that a listing does not clear damage that a read found.</summary>
    private const long Listed = -1;

    private readonly TieringContext context;
    private string? missing;

    public RemoteStoreMonitor(TieringContext context)
    {
        this.context = context;
        context.Meter.CreateObservableGauge(
            "actorbroker.tiering.store.available", () => context.Health.Failure is null ? 1 : 0,
            description: "1 if the latest requests to the remote store succeeded, otherwise 0");
        context.Meter.CreateObservableGauge(
            "actorbroker.tiering.objects.damaged", () => context.Health.Damaged.Count,
            description: "Remote objects that the node found corrupt or missing, up to 10");
        DeclareOfLed("RemoteLogSizeBytes", "Remote bytes", static log => log.SizeBytes);
        DeclareOfLed("RemoteLogMetadataCount", "Remote segments in any state", static log => log.Segments.Count);
        DeclareOfLed("RemoteDeleteLagSegments", "Remote segments being deleted", static log => log.Deleting.Count);
        DeclareOfLed("RemoteDeleteLagBytes", "Remote bytes being deleted", static log => log.Deleting.Sum(static one => one.SizeBytes));
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        var interval = TimeSpan.FromMilliseconds(context.Options.TaskIntervalMs);
        while (true)
        {
            var image = context.Cluster.Image;
            context.Metrics.Retain(image.Topics.ContainsKey);
            context.Archive.ForgetOutdatedTopics(
                id => image.RemoteTopics.ContainsKey(id) && image.FindTopic(id) is { } topic ? context.ManifestOf(topic) : null);
            try
            {
                await ProbeAsync(image, cancellation).ConfigureAwait(false);
                context.Health.Expire(2 * (interval + TimeSpan.FromMilliseconds(context.Options.RequestTimeoutMs)));
            }
            catch (ObjectStoreException)
            {
                // The store has recorded and logged the failure.
            }

            await Task.Delay(interval, context.Time, cancellation).ConfigureAwait(false);
        }
    }

    private static string? SampleKey(ClusterImage image) => (
        from topic in image.RemoteTopics.Values
        from log in topic.Partitions
        let newest = log.Value.Finished.Max
        where newest is not null
        select (SegmentKey?)new SegmentKey(new(topic.Name, topic.Id), log.Key, newest.BaseOffset, newest.Id))
        .Shuffle().FirstOrDefault()?.Log;

    /// <summary>Lists a segment that any broker has uploaded. A missing one is checked again until it returns or expires.</summary>
    private async Task ProbeAsync(ClusterImage image, CancellationToken cancellation)
    {
        var key = missing ?? SampleKey(image);
        var page = await context.Store.ListAsync(key ?? EmptyPrefix, null, cancellation).ConfigureAwait(false);
        if (key is null)
        {
            return;
        }

        // The first miss can be a deletion that this node's image does not show yet.
        var isRepeated = missing is not null;
        missing = page is { Keys: [], Continuation: null } && context.IsInUse(key) ? key : null;
        if (missing is null)
        {
            context.Health.OnIntact(key, Listed, 1);
        }
        else if (isRepeated)
        {
            context.Health.OnDamaged(key, Listed, $"The object {key} is not in the remote store, which all brokers must share.");
        }
    }

    private void DeclareOfLed(string name, string description, Func<RemoteLog, long> read) =>
        context.Metrics.DeclareGauge(name, $"{description}, of the partitions that the node leads", () =>
        {
            var image = context.Cluster.Image;
            return from topic in image.RemoteTopics.Values
                   from log in topic.Partitions
                   where image.FindTopic(topic.Id)?.Partitions[log.Key].Leader == context.Self
                   select (topic.Name, read(log.Value));
        });
}
