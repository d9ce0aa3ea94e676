using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;

namespace ActorBroker.Server.Telemetry;

/// <summary>A subscription to clients' metrics, as an operator made it.</summary>
/// <param name="settings">Legal ones.</param>
internal sealed class MetricsSubscription(IReadOnlyDictionary<string, string> settings)
{
    public IReadOnlyList<string> Metrics { get; } = ClientMetricsConfigs.ListOf(settings, ClientMetricsConfigs.Metrics);

    public int IntervalMs { get; } = ClientMetricsConfigs.IntervalOf(settings);

    public ClientMatch Clients { get; } = ClientMatch.Parse(ClientMetricsConfigs.ListOf(settings, ClientMetricsConfigs.Match), out _)!;
}

/// <summary>The cluster's subscriptions. Read for the first time when the first client asks.</summary>
internal sealed class MetricsSubscriptions(ClusterState cluster)
{
    private volatile Known known = new(ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>>.Empty, [], []);

    /// <summary>All of them; another list only when one has changed.</summary>
    public IReadOnlyList<MetricsSubscription> Current
    {
        get
        {
            var (last, configs) = (known, cluster.Image.Configs);
            if (!ReferenceEquals(last.Configs, configs))
            {
                known = last = Next(last, configs);
            }

            return last.All;
        }
    }

    private static Known Next(Known last, ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>> configs)
    {
        var settings = configs.Where(static entry => entry.Key.Type == ConfigResourceType.ClientMetrics).OrderBy(static entry => entry.Key.Name, StringComparer.Ordinal)
            .Select(static entry => entry.Value).ToArray();
        return settings.AsSpan().SequenceEqual(last.Settings, ReferenceEqualityComparer.Instance)
            ? last with { Configs = configs }
            // What this version cannot read may be of a newer controller.
            : new Known(configs, settings, [.. settings.Where(static one => ClientMetricsConfigs.Problem(one) is null).Select(static one => new MetricsSubscription(one))]);
    }

    /// <param name="Settings">Of each subscription.</param>
    private sealed record Known(
        ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>> Configs, ImmutableSortedDictionary<string, string>[] Settings, IReadOnlyList<MetricsSubscription> All);
}
