using ActorBroker.Metadata;
using ActorBroker.Model;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>
/// Lets this node's replicas of mirrors compact. It notes their end offsets and then reads the source's settings, so no record is
/// compacted under a policy that the source had already given up when it received the record.
/// </summary>
internal sealed class CompactionPermits(MirroringContext context)
{
    private readonly Dictionary<ClusterLink, SourceCleanup> sources = [];

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                var image = context.Cluster.Image;
                Close(link => image.FindClusterLink(link.Id) != link);
                var links = image.ClusterLinks.Values.Where(static link => !link.IsPaused);
                await Task.WhenAll(links.Select(link => ConfirmAsync(image, link, stop))).ConfigureAwait(false);
                await Task.Delay(TimeSpan.FromMilliseconds(context.Options.SyncIntervalMs), context.Time, stop).ConfigureAwait(false);
            }
        }
        finally
        {
            Close(static _ => true);
        }
    }

    private async Task ConfirmAsync(ClusterImage image, ClusterLink link, CancellationToken stop)
    {
        var waiting = (
            from mirror in image.MirrorsOf(link.Id)
            where mirror.State is MirrorState.Mirroring or MirrorState.Promoting
            from partition in image.FindTopic(mirror.Id)!.Partitions
            let replica = context.Partitions.Find(new TopicIdPartition(mirror.Id, partition.Index))
            where replica is { Config.IsCompacted: true } && replica.HighWatermark.Value > replica.CompactionLimit
            select (mirror.SourceName, Replica: replica, Records: replica.CommittedRecords)).ToList();
        if (waiting.Count == 0)
        {
            return;
        }

        try
        {
            var source = sources.GetValueOrDefault(link) ?? (sources[link] = new(context, link));
            var settings = await source.LoadAsync(waiting.Select(static one => one.SourceName).Distinct(), stop).ConfigureAwait(false);
            foreach (var (name, replica, records) in waiting)
            {
                if (settings.GetValueOrDefault(name)?.Permits(replica.Config) == true)
                {
                    replica.AllowCompaction(records);
                }
            }
        }
        catch (Exception error) when (error is KafkaException or ArgumentException)
        {
            // The link's warnings report a source that is unavailable or misconfigured.
        }
    }

    private void Close(Func<ClusterLink, bool> isOutdated)
    {
        foreach (var (link, source) in sources.Where(entry => isOutdated(entry.Key)).ToList())
        {
            sources.Remove(link);
            source.Dispose();
        }
    }
}
