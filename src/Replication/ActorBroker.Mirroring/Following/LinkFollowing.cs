using System.Collections.Concurrent;
using ActorBroker.Metadata;
using ActorBroker.Mirroring.Fetching;
using ActorBroker.Model;

namespace ActorBroker.Mirroring.Following;

/// <summary>Follows the topics, settings, group offsets and ACLs of the links that this node is elected for. Thread-safe.</summary>
internal sealed class LinkFollowing(MirroringContext context, MirrorFetchers fetchers)
{
    private readonly ConcurrentDictionary<Guid, LinkFollower> followers = new();

    /// <summary>Returns the broker that follows a link. The link's id selects a broker, and the next active one replaces it.</summary>
    public static NodeId NodeOf(ClusterImage image, ClusterLink link)
    {
        var brokers = image.Brokers.Values.OrderBy(static broker => broker.Id.Value).ToList();
        var first = link.Id.ToByteArray()[^1] % Math.Max(1, brokers.Count);
        return brokers.Skip(first).Concat(brokers).FirstOrDefault(static broker => broker.IsActive)?.Id ?? NodeId.None;
    }

    /// <summary>Returns this node's warnings. Leaders warn about lag, and <see cref="NodeOf"/> about everything else.</summary>
    public IReadOnlyList<string> WarningsOf(ClusterLink link) => [.. followers.GetValueOrDefault(link.Id)?.Warnings ?? []];

    /// <summary>Returns the mirrors that a link would create now. The link does not have to exist.</summary>
    public async Task<MirrorTopicPlan> PreviewAsync(ClusterLink link, CancellationToken cancellation)
    {
        using var session = new FollowingSession(context, link);
        var source = await session.Catalog.LoadAsync(cancellation).ConfigureAwait(false);
        var plan = await new MirrorTopicSync(session).PlanAsync(source, cancellation).ConfigureAwait(false);
        return plan with { Hints = session.Services.Hints, Scope = session.Scope };
    }

    /// <summary>Follows topics, partitions, settings and ACLs now, and returns the warnings.</summary>
    public async Task<IReadOnlyList<string>> SyncTopicsAsync(ClusterLink link, CancellationToken cancellation)
    {
        using var session = new FollowingSession(context, link);
        return await LinkFollower.SyncTopicsAsync(session, null, cancellation).ConfigureAwait(false);
    }

    /// <summary>Follows the source for the last time before local topics are promoted. Call it on <see cref="NodeOf"/>.</summary>
    /// <returns>What could not be copied.</returns>
    /// <exception cref="Client.KafkaException">Topics, settings or offsets that the promotion needs could not be copied.</exception>
    public async Task<IReadOnlyList<string>> ReconcileAsync(ClusterLink link, IReadOnlySet<string> topics, CancellationToken cancellation)
    {
        using var session = new FollowingSession(context, link);
        var warnings = await LinkFollower.SyncTopicsAsync(session, topic => link.IsPromoting || topics.Contains(topic), cancellation)
            .ConfigureAwait(false);
        var follower = FollowerOf(link);
        var report = await follower.CopyOffsetsAsync(new(session, follower.Copied, topics), cancellation).ConfigureAwait(false);
        return [.. warnings, .. report.Skipped];
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                stopping.ThrowIfCancellationRequested();
                var image = context.Cluster.Image;
                await ApplyAsync(image).ConfigureAwait(false);
                var timeoutMs = image.ClusterLinks.IsEmpty ? Timeout.Infinite : context.Options.SyncIntervalMs;
                await context.WhenImageChangesAsync(image, TimeSpan.FromMilliseconds(timeoutMs), stopping).ConfigureAwait(false);
            }
        }
        finally
        {
            await ApplyAsync(ClusterImage.Empty).ConfigureAwait(false);
        }
    }

    private async Task ApplyAsync(ClusterImage image)
    {
        foreach (var (id, follower) in followers.Where(entry => image.FindClusterLink(entry.Key) is null))
        {
            followers.TryRemove(id, out _);
            await follower.FollowAsync(null).ConfigureAwait(false);
        }

        foreach (var link in image.ClusterLinks.Values)
        {
            var mirrors = image.MirrorsOf(link.Id).Where(static mirror => mirror.AcceptsMirrorAppends).ToList();
            var isActive = !link.IsPaused && (!link.IsSwitched || mirrors is not []);
            var follower = FollowerOf(link);
            await follower.FollowAsync(isActive && NodeOf(image, link) == context.Self ? link : null).ConfigureAwait(false);
            follower.Report("check the lag", [.. mirrors.Select(mirror => image.FindTopic(mirror.Id)!).Where(RisksMissingTombstones).Select(
                static topic => $"The lag of the compacted topic {topic.Name} exceeds half of delete.retention.ms, so the mirror may "
                    + "miss tombstones and abort markers. Let the link catch up, and raise delete.retention.ms at the source.")]);
        }
    }

    private bool RisksMissingTombstones(TopicImage topic) =>
        topic.Partitions.Select(partition => new TopicIdPartition(topic.Id, partition.Index)).Any(id =>
            fetchers.StatusOf(id) is { } status && context.Partitions.Find(id) is { } replica
            && MirrorSettings.RisksMissingTombstones(replica.Config, status.LagMs));

    private LinkFollower FollowerOf(ClusterLink link) => followers.GetOrAdd(link.Id, _ => new LinkFollower(context, link.Name));
}
