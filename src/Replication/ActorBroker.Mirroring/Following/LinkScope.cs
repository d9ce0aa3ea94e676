using System.Text.RegularExpressions;
using ActorBroker.Metadata;
using ActorBroker.Model.Options;

namespace ActorBroker.Mirroring.Following;

/// <summary>Selects a link's topics and groups by name.</summary>
internal sealed class LinkScope(ClusterLinkSettings settings, BrokerOptions options)
{
    private readonly Regex topics = WholeName(settings.Topics);
    private readonly Regex groups = WholeName(settings.Groups);

    /// <summary>This cluster must be able to write these topics, and must not run the source's connectors and queries.</summary>
    private readonly string?[] serviceTopics =
    [
        options.Audit.Topic, options.Connect.ConfigTopic, options.Connect.OffsetTopic, options.Connect.StatusTopic,
        options.Sql.CommandTopic, options.Sql.ProcessingLogTopic,
    ];

    /// <summary>Returns the name of a source topic's mirror; null if the link does not select the topic.</summary>
    public string? LocalNameOf(string sourceTopic)
    {
        var name = settings.Prefix + sourceTopic;
        var isReserved = IsInternal(sourceTopic) || IsInternal(name) || serviceTopics.Contains(name);
        return !isReserved && (name == options.Registry.Topic || MatchesPattern(sourceTopic)) ? name : null;
    }

    public bool MatchesPattern(string sourceTopic) => topics.IsMatch(sourceTopic);

    public bool HasGroup(string group) => settings.Groups != "" && groups.IsMatch(group);

    private static bool IsInternal(string topic) => topic.StartsWith("__", StringComparison.Ordinal);

    private static Regex WholeName(string pattern) => new($@"\A(?:{pattern})\z", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));
}
