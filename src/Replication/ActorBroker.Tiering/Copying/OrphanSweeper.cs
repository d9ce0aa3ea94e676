using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Copying;

/// <summary>
/// Applies retention to objects that the catalog has forgotten. They come from a write that reached the store after the grace period,
/// and whose uploader died.
/// </summary>
internal sealed class OrphanSweeper(TieringContext context, TopicKey topic)
{
    /// <summary>Orphans are rare, and stores charge for listings.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromDays(1);

    private Offset sweptStart;
    private DateTimeOffset nextSweep;

    public async Task SweepIfDueAsync(LeaderLog log, CancellationToken cancellation)
    {
        var (start, now) = (log.Remote.StartOffset, context.Clocks.Policy.GetUtcNow());
        if (start <= sweptStart || now < nextSweep)
        {
            return;
        }

        var stored = await context.Archive.ListAsync(topic, log.Partition.Partition, cancellation).ConfigureAwait(false);
        var orphans = stored.FindAll(key => key.BaseOffset < start && !log.Remote.Segments.ContainsKey(key.Id));

        // A replaced leader would mistake its successor's copies for orphans. A fenced commit after the listing rules that out.
        if (orphans.Count > 0
            && !await context.TryChangeCatalogAsync(new ExpireRemoteLog(log.Fence, start), cancellation).ConfigureAwait(false))
        {
            return;
        }

        foreach (var orphan in orphans)
        {
            await context.Archive.DeleteAsync(orphan, cancellation).ConfigureAwait(false);
        }

        (sweptStart, nextSweep) = (start, now + MinInterval);
    }
}
