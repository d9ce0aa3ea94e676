namespace ActorBroker.Metadata;

/// <summary>Reads the <see cref="QuotaKey.Limits"/> of users.</summary>
internal static class UserLimits
{
    /// <summary>Returns the name by which quotas refer to a principal such as <c>User:alice</c>.</summary>
    public static string UserOf(string principal) => principal[(principal.IndexOf(':', StringComparison.Ordinal) + 1)..];

    /// <summary>Returns the user's own limit, or else the default user's; null if neither is set.</summary>
    public static long? LimitOf(this ClusterImage image, QuotaKey key, string user) =>
        image.QuotasOf(new(user, null)).TryGetValue(key.Name, out var limit)
        || image.QuotasOf(new(QuotaEntity.Default, null)).TryGetValue(key.Name, out limit) ? (long)limit : null;
}
