using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Figures;

namespace ActorBroker.Server.Quotas;

/// <summary>One quota of one client: its limit, and where it is counted.</summary>
internal sealed class ClientQuota(QuotaKey key, AppliedQuota applied, QuotaMeters meters)
{
    /// <summary>Nobody waits for longer than a window for having kept threads busy.</summary>
    private readonly int longestMs = key == QuotaKey.RequestPercentage ? meters.Windows.SizeMs : int.MaxValue;

    private QuotaMeter? meter;

    public string Name => key.Name;

    public QuotaEntity SetFor => applied.SetFor;

    /// <summary>Most that may come at once.</summary>
    public double MostAtOnce => meters.Windows.MostAtOnce(applied.Limit);

    /// <summary>Counts, and says for how long the client should pause, in milliseconds.</summary>
    /// <param name="wasMostlyUnused">Whether at least half of the quota was unused before this value.</param>
    public int Add(double value, MonotonicTime now, out bool wasMostlyUnused)
    {
        while (true)
        {
            var known = meter ??= meters.Find(key, applied.User, applied.ClientId, now);
            if (known.TryAdd(value, applied.Limit, now, out var throttleMs, out wasMostlyUnused))
            {
                return Math.Min(throttleMs, longestMs);
            }

            meter = null;
        }
    }

    public void Add(double value, MonotonicTime now) => Add(value, now, out _);
}

/// <summary>The quotas of one client that hold on each node; null where it has none.</summary>
internal sealed record ClientQuotas(QuotaTable Table, string User, string? ClientId, ClientQuota? Produce, ClientQuota? Fetch, ClientQuota? Requests);

/// <summary>The quotas of users and client ids in one image.</summary>
internal sealed class QuotaTable(ClusterImage image, QuotaMeters meters)
{
    private static readonly QuotaKey[] Rates = [QuotaKey.ProducerByteRate, QuotaKey.ConsumerByteRate, QuotaKey.RequestPercentage];

    public static bool IsNeeded(ClusterImage image) =>
        image.Quotas.Any(static entry => entry.Key.Ip is null && Array.Exists(Rates, key => entry.Value.ContainsKey(key.Name)));

    public ClientQuotas Find(string user, string? clientId) => new(
        this, user, clientId, Find(QuotaKey.ProducerByteRate, user, clientId), Find(QuotaKey.ConsumerByteRate, user, clientId), Find(QuotaKey.RequestPercentage, user, clientId));

    /// <summary>What clients use of their quotas, of each quota those that have most.</summary>
    public IEnumerable<QuotaFigures> Used(int most, MonotonicTime now)
    {
        foreach (var key in Rates)
        {
            foreach (var (user, clientId, rate) in meters.Largest(key, most, now))
            {
                if (AppliedQuota.Find(image, key, user, clientId) is { } applied)
                {
                    yield return new QuotaFigures(user, clientId, key.Name, rate, applied.Limit);
                }
            }
        }
    }

    private ClientQuota? Find(QuotaKey key, string user, string? clientId) =>
        AppliedQuota.Find(image, key, user, clientId ?? "") is { } applied ? new ClientQuota(key, applied, meters) : null;
}
