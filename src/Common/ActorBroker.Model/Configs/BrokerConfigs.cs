using System.Globalization;
using ActorBroker.Model.Options;

namespace ActorBroker.Model.Configs;

/// <summary>The broker's settings that have a Kafka name, as DescribeConfigs reports them.</summary>
public static partial class BrokerConfigs
{
    internal const string LeaderThrottledRate = "leader.replication.throttled.rate";
    internal const string FollowerThrottledRate = "follower.replication.throttled.rate";
    internal const string ConnectionRate = "max.connection.creation.rate";
    internal const string DeadLetterTopicPrefix = "errors.deadletterqueue.topic.name.prefix";
    internal const string DeadLetterTopicCreation = "errors.deadletterqueue.auto.create.topics.enable";

    public const string CordonedDirs = "cordoned.log.dirs";

    internal const string ConnectionsPerIp = "max.connections.per.ip";
    internal const string ConnectionsPerIpOverrides = "max.connections.per.ip.overrides";

    public const string ConsumerAssignmentInterval = "group.consumer.assignment.interval.ms";
    public const string StreamsAssignmentInterval = "group.streams.assignment.interval.ms";
    public const string ShareAssignmentInterval = "group.share.assignment.interval.ms";

    private const string NoCleanerRate = "1.7976931348623157E308";

    private static readonly BrokerOptions Defaults = new();

    private static readonly IReadOnlyList<Entry> Entries = BrokerConfigTable.Create();

    /// <summary>Whether the broker has a setting of this Kafka name.</summary>
    public static bool IsKnown(string name) => Entries.Any(entry => entry.Name == name);

    /// <summary>A setting's value by these options; null when there is none.</summary>
    public static string? ValueOf(BrokerOptions options, string name) => Entries.FirstOrDefault(entry => entry.Name == name)?.Read(options);

    /// <summary>All settings of a broker with these options, each with all that it could have been, in Kafka's order.</summary>
    /// <param name="own">Settings made for the broker at run time.</param>
    /// <param name="ofAll">Settings made for all brokers at run time.</param>
    public static IEnumerable<DescribedConfig> Describe(
        BrokerOptions options, IReadOnlyDictionary<string, string> own, IReadOnlyDictionary<string, string> ofAll)
    {
        var made = own.Keys.Union(ofAll.Keys).ToList();
        foreach (var entry in Entries.Concat(ListenerEntries(options, made)).Concat(ListenerConfigs.Entries(options, made)))
        {
            if (Describe(entry, options, own, ofAll) is var described && (entry.HasDefault || described.Synonyms.Count > 0))
            {
                yield return described;
            }
        }

        // Of a newer version, or of an older one that had it: who wants to take it back has to see it. What it holds may be a secret.
        foreach (var name in made.Where(static name => !IsKnown(name) && !IsDynamic(name)).Order(StringComparer.Ordinal))
        {
            var synonyms = Made(name, own, ofAll);
            if (InertConfigs.Find(name) is { } inert)
            {
                yield return new(inert, synonyms[0].Value, synonyms[0].Source, IsReadOnly: false, synonyms);
                continue;
            }

            yield return new(new ConfigDefinition(name, ConfigType.Unknown, null, "This broker does not recognize this setting."), null,
                synonyms[0].Source, IsReadOnly: true, synonyms) { IsSensitive = true };
        }
    }

    /// <summary>The settings made for all brokers at run time.</summary>
    public static IEnumerable<DescribedConfig> DescribeDefaults(IReadOnlyDictionary<string, string> ofAll)
    {
        foreach (var described in Describe(Defaults, new Dictionary<string, string>(), ofAll))
        {
            if (described.Source == ConfigSource.DynamicDefaultBroker)
            {
                yield return described with { Synonyms = [described.Synonyms[0]] };
            }
        }
    }

    private static DescribedConfig Describe(Entry entry, BrokerOptions options, IReadOnlyDictionary<string, string> own, IReadOnlyDictionary<string, string> ofAll)
    {
        var value = entry.Read(options);
        var byDefault = entry.HasDefault ? entry.Read(Defaults) : null;
        var inert = own.ContainsKey(entry.Name) || ofAll.ContainsKey(entry.Name) ? InertConfigs.Find(entry.Name) : null;
        var isDynamic = inert is not null || IsDynamic(entry.Name);
        var synonyms = isDynamic ? Made(entry.Name, own, ofAll) : [];
        if (value is not null && value != (entry.HasDefault ? byDefault : entry.Unset))
        {
            synonyms.Add(new(entry.Name, value, ConfigSource.StaticBroker));
        }

        // As Kafka: a default under another name is only shown beside other values.
        if (entry.DefaultSynonym is var (name, standard))
        {
            if (synonyms.Count > 0)
            {
                synonyms.Add(new(name, standard, ConfigSource.Default));
            }
        }
        else if (byDefault is not null)
        {
            synonyms.Add(new(entry.Name, byDefault, ConfigSource.Default));
        }

        var definition = new ConfigDefinition(entry.Name, entry.Type, byDefault, inert?.Documentation ?? entry.Documentation);
        return synonyms.Count > 0
            ? new(definition, synonyms[0].Value, synonyms[0].Source, IsReadOnly: !isDynamic, synonyms)
            : new(definition, null, ConfigSource.Default, IsReadOnly: !isDynamic, synonyms);
    }

    /// <summary>What was made of a setting at run time.</summary>
    private static List<ConfigSynonym> Made(string name, IReadOnlyDictionary<string, string> own, IReadOnlyDictionary<string, string> ofAll)
    {
        var synonyms = new List<ConfigSynonym>(4);
        if (own.TryGetValue(name, out var set))
        {
            synonyms.Add(new(name, set, ConfigSource.DynamicBroker));
        }

        if (ofAll.TryGetValue(name, out var common))
        {
            synonyms.Add(new(name, common, ConfigSource.DynamicDefaultBroker));
        }

        return synonyms;
    }

    internal static string Join(IEnumerable<string> elements) => string.Join(',', elements);

    internal static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    internal static string Format(bool value) => value ? "true" : "false";

    /// <summary>Kafka has no word for no limit.</summary>
    internal static string CleanerRate(long bytesPerSecond) => bytesPerSecond == 0 ? NoCleanerRate : Format(bytesPerSecond);

    /// <param name="Read">Its value in options; null for none.</param>
    internal sealed record Entry(string Name, ConfigType Type, string Documentation, Func<BrokerOptions, string?> Read)
    {
        /// <summary>False for what each node has to be told, and for what Kafka only shows when it is set.</summary>
        public bool HasDefault { get; init; } = true;

        /// <summary>The value that counts as none where there is no default.</summary>
        public string? Unset { get; init; }

        /// <summary>Another setting, under which the default is shown; null for this one.</summary>
        public (string Name, string? Value)? DefaultSynonym { get; init; }
    }
}
