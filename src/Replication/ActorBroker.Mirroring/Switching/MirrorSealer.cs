using ActorBroker.Metadata;
using ActorBroker.Mirroring.Fetching;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Partitions;
using KafkaException = ActorBroker.Client.KafkaException;

namespace ActorBroker.Mirroring.Switching;

/// <summary>Completes switches without the source: seals the partitions that this broker leads, then opens their topics.</summary>
internal sealed class MirrorSealer(MirroringContext context, MirrorFetchers fetchers)
{
    private readonly Inventory services = Inventory.Of(context.BrokerOptions);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var image = context.Cluster.Image;
            var links = image.Mirrors.Values.Where(static mirror => mirror.State == MirrorState.Sealing)
                .Select(static mirror => mirror.LinkId).Distinct().Select(id => image.FindClusterLink(id)!).ToList();
            await Task.WhenAll(links.Select(link => AdvanceAsync(image, link, cancellation))).ConfigureAwait(false);
            var waitMs = links.Count > 0 ? context.Options.RetryBackoffMs : context.Options.SyncIntervalMs;
            await context.WhenImageChangesAsync(image, TimeSpan.FromMilliseconds(waitMs), cancellation).ConfigureAwait(false);
        }
    }

    private async Task AdvanceAsync(ClusterImage image, ClusterLink link, CancellationToken cancellation)
    {
        var all = MirrorView.AllOf(image, link);
        var topics = all.FindAll(static topic => topic.State == MirrorState.Sealing);
        try
        {
            var complete = SwitchRules.Openable(all, services).FindAll(
                topic => topic.Topic.Partitions.Find(static partition => partition.Leader != NodeId.None)?.Leader == context.Self);
            await context.ApplyAsync(link, complete.Select(static topic => topic.MoveTo(MirrorState.Stopped)), cancellation)
                .ConfigureAwait(false);
            complete.ForEach(topic => SwitchTrace.Opened(context.Log, link.Name, topic.Name));
            await SealAllAsync(link, topics, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException error) when (error.Error == ErrorCode.InvalidUpdateVersion)
        {
            // The next image has the change that came first.
        }
        catch (KafkaException error)
        {
            SwitchTrace.Retrying(context.Log, link.Name, error.Message);
        }
    }

    private async Task SealAllAsync(ClusterLink link, List<MirrorView> topics, CancellationToken cancellation)
    {
        var attempts = await Task.WhenAll(
            from topic in topics
            from partition in topic.Topic.Partitions
            where partition.Leader == context.Self && topic.Mirror.PartitionOf(partition.Index).SwitchOffset < 0
            select SealAsync(topic, partition, cancellation)).ConfigureAwait(false);
        var seals = attempts.OfType<SealedPartition>().ToList();
        if (seals.Count == 0)
        {
            return;
        }

        // The floor comes first, because the last report lets the topic open.
        var floor = SwitchRules.ProducerIdFloorAbove(seals.Max(static seal => seal.HighestProducerId), link.Id);
        if (floor > context.Cluster.Image.ProducerIdFloor)
        {
            await context.ApplyAsync(new RaiseProducerIdFloor(floor), cancellation).ConfigureAwait(false);
        }

        var changes = seals.GroupBy(static seal => seal.Topic, static seal => seal.Change)
            .Select(static topic => new MirrorChange(topic.Key, MirrorState.Sealing, MirrorState.Sealing) { Partitions = [.. topic] });
        await context.ApplyAsync(link, changes, cancellation).ConfigureAwait(false);
    }

    private async Task<SealedPartition?> SealAsync(MirrorView topic, PartitionImage image, CancellationToken cancellation)
    {
        if (context.Partitions.Find(new TopicIdPartition(topic.Topic.Id, image.Index)) is not { } partition)
        {
            return null;
        }

        MirrorSeal seal;
        try
        {
            seal = await partition.SealMirrorAsync(image.LeaderEpoch)
                .WaitAsync(TimeSpan.FromMilliseconds(context.Options.StatusTimeoutMs), context.Time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null; // A partition that cannot commit must not hold up other topics.
        }

        var state = topic.Mirror.PartitionOf(image.Index);
        var next = state with { SwitchOffset = seal.SwitchOffset.Value, AbortedTransactions = seal.AbortedTransactions };
        if (topic.Mirror.IsFailover && fetchers.StatusOf(new(topic.Topic.Id, image.Index)) is { } fetch)
        {
            // The fetcher may have received responses after the failover command read the source's end.
            var sourceEnd = Math.Max(Math.Max(state.SourceEndOffset, fetch.SourceEndOffset), next.SwitchOffset);
            next = next with
            {
                SourceEndOffset = state.SourceEndOffset < 0 ? -1 : sourceEnd,
                LastContactMs = context.Cluster.Image.LevelOf(Feature.MirrorVersion) >= 2 ? fetch.LastContactMs : 0,
            };
        }

        return seal.Error == ReplicaError.None
            ? new(topic.Topic.Id, new(image.Index, state, next) { LeaderEpoch = image.LeaderEpoch }, seal.HighestProducerId.Value)
            : null;
    }

    private sealed record SealedPartition(TopicId Topic, MirrorPartitionChange Change, long HighestProducerId);
}
