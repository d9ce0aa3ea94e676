using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>
/// What a quota is set for: a user, a client id, both, or an IP address. Null for what it does not name, <see cref="Default"/> for whoever has no quota of his own.
/// </summary>
public readonly record struct QuotaEntity(string? User, string? ClientId, string? Ip = null)
{
    /// <summary>No name is empty.</summary>
    public const string Default = "";
}

/// <summary>A quota is set or, with a null value, removed.</summary>
public sealed record ClientQuotaChanged(QuotaEntity Entity, string Key, double? Value) : MetadataEvent;

public sealed partial record ClusterImage
{
    /// <summary>The quotas by what they are set for, then by Kafka's names of them: see <see cref="QuotaKey"/>.</summary>
    public ImmutableDictionary<QuotaEntity, ImmutableSortedDictionary<string, double>> Quotas { get; init; } =
        ImmutableDictionary<QuotaEntity, ImmutableSortedDictionary<string, double>>.Empty;

    /// <summary>The quotas set for exactly this; empty when there are none.</summary>
    public ImmutableSortedDictionary<string, double> QuotasOf(QuotaEntity entity) => Quotas.GetValueOrDefault(entity, ImmutableSortedDictionary<string, double>.Empty);
}

/// <summary>Quotas of clients.</summary>
internal static class QuotaEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } = [MetadataEventKind.Of<ClientQuotaChanged>(Apply, Difference)];

    private static ClusterImage Apply(ClusterImage image, ClientQuotaChanged change)
    {
        var before = image.QuotasOf(change.Entity);
        var after = change.Value is { } value ? before.SetItem(change.Key, value) : before.Remove(change.Key);
        return image with { Quotas = after.IsEmpty ? image.Quotas.Remove(change.Entity) : image.Quotas.SetItem(change.Entity, after) };
    }

    private static IEnumerable<MetadataEvent> Difference(ClusterImage before, ClusterImage after)
    {
        foreach (var (entity, quotas) in before.Quotas)
        {
            foreach (var key in quotas.Keys.Except(after.QuotasOf(entity).Keys))
            {
                yield return new ClientQuotaChanged(entity, key, null);
            }
        }

        foreach (var (entity, quotas) in after.Quotas)
        {
            var known = before.QuotasOf(entity);
            foreach (var (key, value) in quotas.Where(quota => !known.TryGetValue(quota.Key, out var old) || old != quota.Value))
            {
                yield return new ClientQuotaChanged(entity, key, value);
            }
        }
    }
}
