using ActorBroker.Metadata;
using ActorBroker.Mirroring.Fetching;
using ActorBroker.Model.Inventories;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Following;

/// <summary>Lets the mirrors of queues on this node delete finished messages, once <see cref="QueueCoverage{T}"/> allows it.</summary>
internal sealed class QueueMirrorTrims(MirroringContext context, MirrorFetchers fetchers)
{
    private readonly Dictionary<ClusterLink, (FollowingSession Session, QueueCoverage<List<HeldTrim>> Coverage)> links = [];

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                var image = context.Cluster.Image;
                Close(link => image.FindClusterLink(link.Id) != link);
                var trims = fetchers.Partitions.Select(static fetcher => fetcher.FindHeldTrim()).OfType<HeldTrim>()
                    .ToLookup(static trim => trim.Assignment.LinkId);
                foreach (var link in image.ClusterLinks.Values.Where(link => trims.Contains(link.Id)))
                {
                    await ReleaseAsync(link, [.. trims[link.Id]], stop).ConfigureAwait(false);
                }

                await Task.Delay(TimeSpan.FromMilliseconds(context.Options.SyncIntervalMs), context.Time, stop).ConfigureAwait(false);
            }
        }
        finally
        {
            Close(static _ => true);
        }
    }

    private async Task ReleaseAsync(ClusterLink link, List<HeldTrim> trims, CancellationToken stop)
    {
        try
        {
            if (!links.TryGetValue(link, out var open))
            {
                links[link] = open = (new(context, link) { Scope = { Carried = [Inventory.Queues] } }, new());
            }

            var covered = await open.Coverage.OfferAsync(open.Session, trims, stop).ConfigureAwait(false);
            covered?.ForEach(static trim => trim.Fetcher.Allow(trim));
        }
        catch (Exception error) when (error is KafkaException or ArgumentException)
        {
            // The link's warnings report a source that is unavailable or misconfigured.
        }
    }

    private void Close(Func<ClusterLink, bool> isOutdated)
    {
        foreach (var (link, (session, _)) in links.Where(entry => isOutdated(entry.Key)).ToList())
        {
            links.Remove(link);
            session.Dispose();
        }
    }
}
