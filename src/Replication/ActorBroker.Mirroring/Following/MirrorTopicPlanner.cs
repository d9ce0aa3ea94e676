using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using TopicDescription = ActorBroker.Client.TopicDescription;

namespace ActorBroker.Mirroring.Following;

/// <summary>A source topic and the name of its mirror.</summary>
internal sealed record FollowedTopic(string Name, TopicDescription Source);

/// <summary>Decides which source topics a link follows, and which need a new mirror.</summary>
internal static class MirrorTopicPlanner
{
    /// <summary>Returns the link's read-only topics whose source is still the topic that they were created from.</summary>
    public static IEnumerable<FollowedTopic> Existing(
        ClusterImage image, ClusterLink link, IReadOnlyDictionary<string, TopicDescription> source) =>
        from mirror in image.MirrorsOf(link.Id)
        let topic = source.GetValueOrDefault(mirror.SourceName)
        where mirror.IsReadOnly && topic is { Error: ErrorCode.None }
            && (mirror.SourceId == TopicId.Zero || topic.TopicId == Guid.Empty || mirror.SourceId.Value == topic.TopicId)
        select new FollowedTopic(image.TopicNames[mirror.Id], topic);

    /// <summary>Returns the selected source topics that this cluster has never mirrored.</summary>
    public static IEnumerable<FollowedTopic> Missing(
        ClusterImage image, ClusterLink link, LinkScope scope, IEnumerable<TopicDescription> source)
    {
        var mirrored = image.MirrorsOf(link.Id).Select(static mirror => mirror.SourceName).ToHashSet();
        return from topic in source.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
               where !link.IsSwitched && topic is { Error: ErrorCode.None, IsInternal: false, Partitions.Count: > 0 }
               let name = mirrored.Contains(topic.Name) ? null : scope.LocalNameOf(topic.Name)
               where name is not null && !HasSameSource(image.FindMirror(name), topic)
               select new FollowedTopic(name, topic);

        // For example, two links to one cluster both select its schemas.
        bool HasSameSource(MirrorTopic? mirror, TopicDescription topic) => mirror is { IsReadOnly: true }
            && mirror.SourceName == topic.Name && (mirror.SourceId == TopicId.Zero || mirror.SourceId.Value == topic.TopicId)
            && image.FindClusterLink(mirror.LinkId)?.SourceClusterId == link.SourceClusterId;
    }

    /// <summary>Returns why a mirror cannot be created; null if it can.</summary>
    public static string? ConflictOf(ClusterImage image, ClusterLink link, FollowedTopic topic) =>
        image.FindTopic(topic.Name) is not null
            ? $"this cluster already has a topic {topic.Name}. Delete it, change --topics, or use a link with --prefix."
            : FindOrigin(image, link, topic.Source.Name) is { } origin
                ? $"its name indicates a copy of the mirror {origin}, which would form a loop. Exclude it with --topics."
                : null;

    /// <summary>Returns the source's replication factor, raised to this cluster's default and limited by its size.</summary>
    public static short ReplicasOf(ClusterImage image, int sourceReplicas, short defaultReplicas) => (short)Math.Max(
        1, Math.Min(Math.Max(sourceReplicas, defaultReplicas), image.Brokers.Values.Count(static broker => !broker.IsCordoned)));

    /// <summary>Finds the link's own mirror at the end of a name. Other clusters or tools may have put their prefixes before it.</summary>
    private static string? FindOrigin(ClusterImage image, ClusterLink link, string sourceName)
    {
        var prefix = link.Settings.Prefix;
        for (var start = 0; prefix != "" && start < sourceName.Length; start++)
        {
            var startsWord = start == 0 || !char.IsAsciiLetterOrDigit(sourceName[start - 1]) || char.IsAsciiLetterOrDigit(prefix[^1]);
            if (startsWord && image.FindMirror(sourceName[start..])?.LinkId == link.Id)
            {
                return sourceName[start..];
            }
        }

        return null;
    }
}
