using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using static ActorBroker.Metadata.TopicOwners;

namespace ActorBroker.Mirroring.Following;

/// <summary>
/// Delays what a link has read about finished messages until the mirrors of all queues have caught up with that reading. A finished
/// message may have moved to any other queue, and a failover must find it in at least one of the two.
/// </summary>
/// <typeparam name="T">The reading, such as the queues' progress or their log start offsets.</typeparam>
internal sealed class QueueCoverage<T>
    where T : class
{
    /// <summary>A mirror also catches up by skipping finished messages. The second round waits for their next destination.</summary>
    private const int Rounds = 2;

    private T? pending;
    private Dictionary<Guid, long> awaited = [];
    private int round;

    /// <summary>Gets the source topics whose mirrors have not caught up since the previous call.</summary>
    public IReadOnlyList<string> Lagging { get; private set; } = [];

    /// <summary>Returns the newest reading that is safe to apply, which may be an earlier one; null for none.</summary>
    public async Task<T?> OfferAsync(FollowingSession session, T reading, CancellationToken cancellation)
    {
        var source = await session.Catalog.LoadAsync(cancellation).ConfigureAwait(false);
        await session.ReadOwnersAsync(source, cancellation).ConfigureAwait(false);
        var topics = source.Topics.Values.Where(topic => IsDestination(session, topic.Name)).ToList();
        var mirrored = topics.Where(topic => session.FindMirror(topic.Name)?.SourceId.Value == topic.TopicId);
        var standby = new SourceCatalog(session.Local, session.Context.Cluster.ClusterId);
        var local = await ListEndsAsync(standby, mirrored).ConfigureAwait(false);
        var remote = await ListEndsAsync(session.Catalog, topics).ConfigureAwait(false);
        var ends = topics.ToDictionary(static topic => topic.TopicId, topic => remote.GetValueOrDefault(new(topic.Name, 0), long.MaxValue));

        // A lower end replaces an awaited one that was unknown, or that the source has lost.
        awaited = awaited.ToDictionary(static end => end.Key, end => Math.Min(end.Value, ends.GetValueOrDefault(end.Key)));
        Lagging = FindBehind(awaited);
        if (FindBehind(ends) is [])
        {
            pending = null;
            awaited = [];
            return reading;
        }

        if (Lagging is not [])
        {
            return null;
        }

        awaited = ends;
        round++;
        if (pending is not null && round < Rounds)
        {
            return null;
        }

        var covered = pending;
        pending = reading;
        round = 0;
        return covered;

        List<string> FindBehind(Dictionary<Guid, long> targets) =>
        [
            .. topics.Where(topic => local.GetValueOrDefault(new(topic.Name, 0)) < targets.GetValueOrDefault(topic.TopicId))
                .Select(static topic => topic.Name).Order(StringComparer.Ordinal),
        ];

        Task<Dictionary<TopicPartition, long>> ListEndsAsync(SourceCatalog cluster, IEnumerable<TopicDescription> selected) =>
            cluster.LoadOffsetsAsync(
                selected.Select(static topic => new TopicPartition(topic.Name, 0)), OffsetSpec.Latest,
                session.Context.Options.StatusTimeoutMs, cancellation);
    }

    private static bool IsDestination(FollowingSession session, string topic) =>
        (QueueTopicRules.HasQueueName(topic) || topic.StartsWith(session.Scope.QueuesTopic, StringComparison.Ordinal))
        && (session.FindMirror(topic) is { } mirror
            ? mirror.IsReadOnly && session.Image.OwnerOf(topic) is var owner && owner != TopicOwner.None && owner != TopicOwner.Copy
            : session.Image.FindTopic(topic) is null && session.Scope.LocalNameOf(topic) is not null);
}
