using ActorBroker.Model.Options;

namespace ActorBroker.Model.Configs;

/// <summary>Limits that single listeners can have, under Kafka's names: <c>listener.name.external.max.connections</c>. Only those that are set are there.</summary>
public static partial class BrokerConfigs
{
    private const string ListenerPrefix = ListenerConfigs.Prefix;

    private static readonly ListenerLimit[] ListenerLimits =
    [
        new(".max.connections", "The maximum number of connections to this listener.", static limits => limits.MaxConnectionsPerListener,
            static (limits, counts) => limits with { MaxConnectionsPerListener = counts }),
        new($".{ConnectionRate}", "The maximum number of new connections per second to this listener.",
            static limits =>
                limits.MaxConnectionCreationRatePerListener, static (limits, counts) =>
                    limits with { MaxConnectionCreationRatePerListener = counts }),
    ];

    private static Dynamic? OfListener(string name)
    {
        if (Array.Find(ListenerLimits, limit => limit.Matches(name)) is not { } limit)
        {
            return null;
        }

        return new Dynamic(
            new ConfigDefinition(name, ConfigType.Int, null, limit.Documentation) { Min = 1 },
            (options, value) => options with
            {
                Limits = limit.With(options.Limits, new Dictionary<string, int>(limit.Of(options.Limits)) { [limit.ListenerOf(name)] = Int(value) }),
            });
    }

    /// <param name="names">Settings made at run time, of listeners or not.</param>
    private static IEnumerable<Entry> ListenerEntries(BrokerOptions options, IEnumerable<string> names) =>
        from limit in ListenerLimits
        from name in limit.Of(options.Limits).Keys.Select(limit.NameFor).Union(names.Where(limit.Matches))
        select new Entry(name, ConfigType.Int, limit.Documentation,
            set => limit.Of(set.Limits).TryGetValue(limit.ListenerOf(name), out var count) ? Format(count) : null)
        {
            DefaultSynonym = (limit.End[1..], ValueOf(Defaults, limit.End[1..])),
        };

    /// <param name="End">How its name ends, after the listener's.</param>
    private sealed record ListenerLimit(
        string End, string Documentation, Func<LimitOptions, IReadOnlyDictionary<string, int>> Of, Func<LimitOptions, IReadOnlyDictionary<string, int>, LimitOptions> With)
    {
        public bool Matches(string name) =>
            name.Length > ListenerPrefix.Length + End.Length && name.StartsWith(ListenerPrefix, StringComparison.Ordinal) && name.EndsWith(End, StringComparison.Ordinal);

        public string ListenerOf(string name) => name[ListenerPrefix.Length..^End.Length].ToUpperInvariant();

        public string NameFor(string listener) => $"{ListenerPrefix}{listener.ToLowerInvariant()}{End}";
    }
}
