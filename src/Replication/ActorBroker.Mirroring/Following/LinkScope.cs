using System.Text.RegularExpressions;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;

namespace ActorBroker.Mirroring.Following;

/// <summary>Selects a link's topics and groups by name.</summary>
internal sealed class LinkScope(ClusterLinkSettings settings, BrokerOptions options)
{
    private readonly Regex topics = WholeName(settings.Topics);
    private readonly Regex groups = WholeName(settings.Groups);
    private readonly Inventory inventory = Inventory.Of(options);

    /// <summary>Gets or sets the services whose state the link mirrors. It leaves the topics and groups of all others alone.</summary>
    public IReadOnlyCollection<string> Carried { get; set; } = [];

    /// <summary>Gets or sets what else this cluster's own services use, such as the groups of its connectors.</summary>
    public IReadOnlyList<InventoryResource> Reserved { get; set; } = [];

    /// <summary>Gets or sets the source's topics with secrets, which must not be mirrored under a name that has no protection.</summary>
    public IReadOnlyList<string> Sensitive { get; set; } = [.. Inventory.Of(options).SensitiveTopics()];

    /// <summary>Gets or sets the source's topics with MQTT messages. Sessions only refer to them, so they follow the service.</summary>
    public IReadOnlyList<string> MqttTopics { get; set; } = [];

    /// <summary>Gets or sets the source's topics that have a queue's name, but that no queue owns.</summary>
    public HashSet<string> Unowned { get; set; } = [];

    /// <summary>Gets or sets where the source's schemas go; null until the source's topics are known.</summary>
    public SchemaRoute? Schemas { get; set; }

    /// <summary>
    /// Gets whether the link mirrors the queue service. Its topics and groups are then selected whatever the patterns
    /// are.
    /// </summary>
    public bool CarriesQueues => Carried.Contains(Inventory.Queues);

    public string QueuesTopic => options.Queues.Topic;

    /// <summary>Returns the name of a source topic's mirror; null if the link does not select the topic.</summary>
    public string? LocalNameOf(string sourceTopic)
    {
        var name = settings.Prefix + sourceTopic;
        if (Schemas is { Mirror: { } schemas } && sourceTopic == Schemas.SourceTopic)
        {
            return schemas;
        }

        // Mirrors need their schemas, whatever the pattern is.
        var isSelected = FindOwner(InventoryResourceType.Topic, name) switch
        {
            (Inventory.Registry, _) => Schemas is not { Mirror: not null } and not { IsBlocked: true },
            ({ } service, var isState) => isState && Carried.Contains(service),
            _ => (MatchesPattern(sourceTopic) && !IsSensitive(sourceTopic)) || (CarriesQueues && IsOfQueue(name))
                || (Carried.Contains(Inventory.Mqtt) && MqttTopics.Contains(name)),
        };
        return isSelected && !IsInternal(sourceTopic) && !IsInternal(name) ? name : null;
    }

    public bool MatchesPattern(string sourceTopic) => topics.IsMatch(sourceTopic);

    public bool IsSensitive(string topic) =>
        Sensitive.Any(known => Inventory.IsCopyOf(topic, known))
            || topic.StartsWith(options.Queues.DelayTopicPrefix, StringComparison.Ordinal);

    public bool HasGroup(string group) => IsQueueGroup(group) || MatchesGroup(group);

    public bool IsReserved(InventoryResourceType type, string name) => Reserved.Any(one => one.Type == type && one.Covers(name));

    /// <summary>Returns a source topic's settings, with the one that leads its mirror to the source's schemas.</summary>
    public SourceSetting[] Adapt(FollowedTopic topic, SourceSetting[] source)
    {
        if (Schemas is not { } route || topic.Source.Name == route.SourceTopic || inventory.OwnedTopics().Any(IsTopic))
        {
            return source;
        }

        var own = SubjectSource.Parse(Array.Find(source, static one => one is { Name: SubjectSource.Setting, IsOverride: true })?.Value);
        var wanted = route.Mirror is not null || topic.Name == settings.Prefix + topic.Source.Name ? route.SourceOf(topic, own) : null;
        var setting = new SourceSetting(SubjectSource.Setting, $"{wanted}", IsOverride: wanted is not null);
        return wanted == own ? source : [.. source.Where(static one => one.Name != SubjectSource.Setting), setting];

        bool IsTopic((InventoryObject Owner, InventoryResource Topic) owned) => owned.Topic.Name == topic.Name;
    }

    private static bool IsInternal(string topic) => topic.StartsWith("__", StringComparison.Ordinal);

    private static Regex WholeName(string pattern) => new($@"\A(?:{pattern})\z", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));

    private bool IsOfQueue(string name) => QueueTopicRules.HasQueueName(name) && !Unowned.Contains(name);

    public bool IsQueueGroup(string group) =>
        CarriesQueues && (IsOfQueue(group) || FindOwner(InventoryResourceType.Group, group).Service == Inventory.Queues);

    private bool MatchesGroup(string group) =>
        settings.Groups != "" && groups.IsMatch(group) && !IsReserved(InventoryResourceType.Group, group)
        && (FindOwner(InventoryResourceType.Group, group).Service is not { } service || Carried.Contains(service));

    private (string? Service, bool IsState) FindOwner(InventoryResourceType type, string name) => (
        from service in inventory.Objects
        from resource in service.Resources
        where resource.Type == type && resource.Use != InventoryUse.Reads && resource.Covers(name)
        select ((string?)service.Name, resource.IsState)).FirstOrDefault();
}
