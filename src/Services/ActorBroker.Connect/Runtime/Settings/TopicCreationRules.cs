using ActorBroker.Client;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connect.Runtime;

/// <summary>A source's <c>topic.creation.*</c> settings (KIP-158). The first matching group applies, on top of the default.</summary>
internal sealed class TopicCreationRules
{
    public const string Prefix = "topic.creation.";

    private const string DefaultGroup = "default";

    private readonly List<(TopicGroupOptions Options, JavaRegex[] Include, JavaRegex[] Exclude)> groups = [];
    private readonly TopicGroupOptions defaults;

    public TopicCreationRules(ConnectorSettingsReader reader, IReadOnlyList<string> aliases)
    {
        defaults = ReadGroup(reader, DefaultGroup);
        if (defaults.Exclude.Count > 0 || defaults.Include is not ([] or [".*"]))
        {
            reader.Reject(
                $"{Prefix}{DefaultGroup}.{(defaults.Exclude.Count > 0 ? "exclude" : "include")}",
                "The default topic creation group applies to all topics. Use another group to select topics.");
        }

        foreach (var alias in aliases.Except([DefaultGroup]))
        {
            var group = ReadGroup(reader, alias);
            groups.Add((group, Compile($"{Prefix}{alias}.include", group.Include), Compile($"{Prefix}{alias}.exclude", group.Exclude)));
        }

        foreach (var name in reader.Take(Prefix).Keys)
        {
            reader.Ignore(Prefix + name, $"Its group is not listed in {Prefix}groups.");
        }

        JavaRegex[] Compile(string setting, IReadOnlyList<string> patterns) =>
            [.. patterns.Select(pattern => ConnectorSpec.ReadPattern(reader, setting, pattern)).OfType<JavaRegex>()];
    }

    public NewTopic For(string topic)
    {
        var group = groups.Find(one => one.Include.Any(Matches) && !one.Exclude.Any(Matches)).Options ?? defaults;
        return new NewTopic(topic, group.Partitions ?? defaults.Partitions ?? -1, group.Replicas ?? defaults.Replicas ?? -1)
        {
            Configs = group.Configs.UnionBy(defaults.Configs, static entry => entry.Key)
                .ToDictionary(static entry => entry.Key, static string? (entry) => entry.Value),
        };

        bool Matches(JavaRegex pattern) => pattern.IsMatch(topic);
    }

    private static TopicGroupOptions ReadGroup(ConnectorSettingsReader reader, string alias)
    {
        var group = reader.Bind<TopicGroupOptions>($"{Prefix}{alias}.", $"Topic Creation: {alias}");
        if (group.Partitions == 0 || group.Replicas == 0)
        {
            var setting = $"{Prefix}{alias}.{(group.Partitions == 0 ? "partitions" : "replication.factor")}";
            reader.Reject(setting, $"{setting} must be positive, or -1 for the broker's default.");
        }

        return group;
    }
}
