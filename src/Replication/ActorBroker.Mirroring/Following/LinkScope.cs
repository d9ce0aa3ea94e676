using System.Text.RegularExpressions;
using ActorBroker.Metadata;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;

namespace ActorBroker.Mirroring.Following;

/// <summary>Selects a link's topics and groups by name.</summary>
internal sealed class LinkScope(ClusterLinkSettings settings, BrokerOptions options)
{
    private readonly Regex topics = WholeName(settings.Topics);
    private readonly Regex groups = WholeName(settings.Groups);

    private readonly Dictionary<string, string> owners = Inventory.Of(options).OwnedTopics()
        .DistinctBy(static one => one.Topic.Name).ToDictionary(static one => one.Topic.Name, static one => one.Owner.Name);

    /// <summary>Returns the name of a source topic's mirror; null if the link does not select the topic.</summary>
    public string? LocalNameOf(string sourceTopic)
    {
        var name = settings.Prefix + sourceTopic;

        // Mirrors need their schemas. The other services must be able to write their topics, and must not run the source's work.
        var isSelected = owners.TryGetValue(name, out var owner) ? owner == Inventory.Registry : MatchesPattern(sourceTopic);
        return isSelected && !IsInternal(sourceTopic) && !IsInternal(name) ? name : null;
    }

    public bool MatchesPattern(string sourceTopic) => topics.IsMatch(sourceTopic);

    public bool HasGroup(string group) => settings.Groups != "" && groups.IsMatch(group);

    private static bool IsInternal(string topic) => topic.StartsWith("__", StringComparison.Ordinal);

    private static Regex WholeName(string pattern) => new($@"\A(?:{pattern})\z", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));
}
