using System.Globalization;

namespace ActorBroker.Model.Configs;

/// <summary>What is wrong with the settings of a subscription to clients' metrics.</summary>
/// <param name="IsOfRequest">Whether Kafka calls it an invalid request; otherwise it is an invalid configuration.</param>
public readonly record struct ClientMetricsProblem(string Message, bool IsOfRequest = false);

/// <summary>The settings of subscriptions to clients' metrics (KIP-714; resource type CLIENT_METRICS), by their Kafka names.</summary>
public static class ClientMetricsConfigs
{
    public const string Metrics = "metrics";
    public const string Interval = "interval.ms";
    public const string Match = "match";

    /// <summary>Among a subscription's metrics: all that the client has.</summary>
    public const string AllMetrics = "*";

    public const int DefaultIntervalMs = 300_000;

    private const int MinIntervalMs = 100;
    private const int MaxIntervalMs = 3_600_000;

    private static readonly ConfigDefinition[] Definitions =
    [
        new(Interval, ConfigType.Int, "300000", "The client metrics push interval, in milliseconds."),
        new(Match, ConfigType.List, "", "The clients to match, as selector=pattern; empty matches all clients."),
        new(Metrics, ConfigType.List, "", "The metric name prefixes to collect; * for all metrics."),
    ];

    /// <summary>Null when a subscription may have these settings.</summary>
    public static ClientMetricsProblem? Problem(IReadOnlyDictionary<string, string> settings)
    {
        foreach (var (name, value) in settings)
        {
            if (Array.Find(Definitions, definition => definition.Name == name) is not { } definition)
            {
                return new($"Unknown client metrics configuration: {name}", IsOfRequest: true);
            }

            if (definition.Problem(value) is { } problem)
            {
                return new(problem);
            }

            if (definition.Type == ConfigType.List && ConfigDefinition.SplitList(value).Contains(""))
            {
                return new($"Configuration '{name}' values must not be empty.");
            }
        }

        if (IntervalOf(settings) is (< MinIntervalMs or > MaxIntervalMs) and var interval)
        {
            return new($"Invalid value {interval} for {Interval}, interval must be between {MinIntervalMs} and {MaxIntervalMs} (1 hour)", IsOfRequest: true);
        }

        return ClientMatch.Parse(ListOf(settings, Match), out var illegal) is null ? new($"Illegal client matching pattern: {illegal}") : null;
    }

    /// <summary>Milliseconds between two pushes.</summary>
    public static int IntervalOf(IReadOnlyDictionary<string, string> settings) =>
        settings.TryGetValue(Interval, out var text) ? int.Parse(text.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture) : DefaultIntervalMs;

    /// <summary>The elements of <see cref="Metrics"/> or <see cref="Match"/>.</summary>
    public static IReadOnlyList<string> ListOf(IReadOnlyDictionary<string, string> settings, string name) => settings.TryGetValue(name, out var text) ? ConfigDefinition.SplitList(text) : [];

    /// <summary>All settings of a subscription, which need not exist, with these of its own.</summary>
    public static IEnumerable<DescribedConfig> Describe(IReadOnlyDictionary<string, string> settings) => Definitions.Select(definition =>
        settings.TryGetValue(definition.Name, out var own)
            ? new DescribedConfig(definition, own, ConfigSource.ClientMetrics, IsReadOnly: false, [new(definition.Name, own, ConfigSource.ClientMetrics)])
            : new DescribedConfig(definition, definition.Default, ConfigSource.Default, IsReadOnly: false, []));
}
