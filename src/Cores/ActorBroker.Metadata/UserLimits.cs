using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>Reads the <see cref="QuotaKey.Limits"/> of users.</summary>
internal static class UserLimits
{
    public const string CreatorPrefix = "creator:";

    /// <summary>Returns the key of a topic's creator, which is stored next to the <see cref="BalancingLedger"/>.</summary>
    public static string CreatorKey(TopicId topic) => $"{CreatorPrefix}{topic.Value}";

    /// <summary>Returns the user against whose limits a topic counts; null if it has none.</summary>
    public static string? CreatorOf(this ClusterImage image, TopicId topic) =>
        image.ConfigOf(BalancingLedger.Resource).GetValueOrDefault(CreatorKey(topic));

    /// <summary>Returns the topics that have a creator, or only those of one user. Deleted topics count against no limit.</summary>
    public static IEnumerable<(string User, TopicImage Topic)> CreatedTopics(this ClusterImage image, string? user = null) =>
        from entry in image.ConfigOf(BalancingLedger.Resource)
        where (user is null || entry.Value == user) && entry.Key.StartsWith(CreatorPrefix, StringComparison.Ordinal)
        let topic = image.FindVisibleTopic(new TopicId(Guid.Parse(entry.Key.AsSpan(CreatorPrefix.Length))))
        where topic is not null
        select (entry.Value, topic);

    /// <summary>Returns whether any user has a limit.</summary>
    public static bool HasLimit(this ClusterImage image, QuotaKey key) => image.Quotas.Values.Any(quotas => quotas.ContainsKey(key.Name));

    /// <summary>Returns the name by which quotas refer to a principal such as <c>User:alice</c>.</summary>
    public static string UserOf(string principal) => principal[(principal.IndexOf(':', StringComparison.Ordinal) + 1)..];

    /// <summary>Returns the user's own limit, or else the default user's; null if neither is set.</summary>
    public static long? LimitOf(this ClusterImage image, QuotaKey key, string user) =>
        image.QuotasOf(new(user, null)).TryGetValue(key.Name, out var limit)
        || image.QuotasOf(new(QuotaEntity.Default, null)).TryGetValue(key.Name, out limit) ? (long)limit : null;
}
