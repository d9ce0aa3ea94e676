namespace ActorBroker.Metadata;

/// <summary>The quota that applies to a client.</summary>
/// <param name="SetFor">What it was set for.</param>
/// <param name="User">With <paramref name="ClientId"/>: whose doings are counted together. Empty when it does not matter who the user is.</param>
/// <param name="ClientId">Empty when it does not matter.</param>
public readonly record struct AppliedQuota(double Limit, QuotaEntity SetFor, string User, string ClientId)
{
    /// <summary>
    /// Of the quotas that are set the first of these counts: for the user with the client id, the user with the default one, the user; for the default user with the
    /// client id, with the default one, and alone; for the client id, for the default one (KIP-55). Null: no limit.
    /// </summary>
    public static AppliedQuota? Find(ClusterImage image, QuotaKey key, string user, string clientId)
    {
        if (image.Quotas.IsEmpty)
        {
            return null;
        }

        ReadOnlySpan<string?> users = [user, QuotaEntity.Default, null];
        ReadOnlySpan<string?> clients = [clientId, QuotaEntity.Default, null];
        foreach (var byUser in users)
        {
            foreach (var byClient in clients)
            {
                var entity = new QuotaEntity(byUser, byClient);
                if (image.Quotas.TryGetValue(entity, out var quotas) && quotas.TryGetValue(key.Name, out var limit))
                {
                    return new AppliedQuota(limit, entity, byUser is null ? "" : user, byClient is null ? "" : clientId);
                }
            }
        }

        return null;
    }
}
