using ActorBroker.Model.Options;
using static ActorBroker.Model.Inventories.InventoryResourceType;
using static ActorBroker.Model.Inventories.InventoryUse;

namespace ActorBroker.Model.Inventories;

/// <summary>The objects of a cluster and what each owns, reads and writes. See docs/internals/services.md.</summary>
internal sealed record Inventory(IReadOnlyList<InventoryObject> Objects)
{
    public const string Registry = "registry";
    public const string Iceberg = "iceberg";
    public const string Queues = "queues";
    public const string Mqtt = "mqtt";

    /// <summary>The length from which a user's topic is unlikely to end in a service's topic name by chance.</summary>
    private const int MinDistinctiveLength = 24;

    /// <summary>The topic with the checkpoints of this cluster's links. It is valid only here, so the inventory does not list it.</summary>
    public const string StandbyTopic = "__standby";

    /// <summary>The topic with the results of this cluster's backups. The inventory does not list it either.</summary>
    public const string BackupStatusTopic = "__backup_status";

    /// <summary>The topic with this cluster's record of losses. The inventory does not list it either.</summary>
    public const string LossTopic = "__losses";

    /// <summary>The audit topic of a new cluster that has no <c>audit.topic</c>. The inventory does not list it either.</summary>
    public const string DefaultAuditTopic = "__audit";

    /// <summary>The broker setting that reports the audit topic in effect; empty if there is none.</summary>
    public const string AuditTopicEntry = "actorbroker.audit.topic";

    /// <summary>Gets a sentence for each kind of object that could not be listed.</summary>
    public IReadOnlyList<string> Omissions { get; init; } = [];

    /// <summary>Returns the services. Disabled ones are included, because other nodes may run them.</summary>
    public static Inventory Of(BrokerOptions options)
    {
        var (connect, sql) = (options.Connect, options.Sql);
        InventoryResource[] audit = options.Audit.Topic is { } topic ? [new(Owns, Topic, topic)] : [];
        return new(
        [
            Service("audit", audit),
            Service(Registry, State("registry.topic", options.Registry.Topic)),
            Service(
                "connect",
                State("connect.config-topic", connect.ConfigTopic) with { IsPrivileged = true, Secrets = "value.properties" },
                State("connect.offset-topic", connect.OffsetTopic),
                State("connect.status-topic", connect.StatusTopic),
                new(Owns, TransactionalId, $"{connect.GroupId}-", InventoryMatch.Prefix)),
            Service(Iceberg, State("connect.iceberg-topic", connect.IcebergTopic)),
            Service(
                "sql",
                State("sql.service-id", sql.CommandTopic) with { IsPrivileged = true },
                new(Owns, Topic, sql.ProcessingLogTopic),
                State("sql.service-id", QueryPrefixOf(sql)) with { Match = InventoryMatch.Prefix },
                new(Owns, Group, QueryPrefixOf(sql), InventoryMatch.Prefix),
                new(Owns, TransactionalId, QueryPrefixOf(sql), InventoryMatch.Prefix)),
            Service(
                Queues,
                State("queues.topic", options.Queues.Topic) with { IsPrivileged = true },
                State("queues.topic", options.Queues.DelayTopicPrefix) with { Match = InventoryMatch.Prefix },
                new(Owns, Group, options.Queues.DelayTopicPrefix, InventoryMatch.Prefix),
                new(Owns, Group, options.Queues.HubGroupPrefix, InventoryMatch.Prefix),
                new(Owns, Group, options.Queues.FeedGroupPrefix, InventoryMatch.Prefix)),
            Service(
                Mqtt,
                [
                    State("mqtt.session-topic", options.Mqtt.SessionTopic) with { IsPrivileged = true },
                    State("mqtt.retained-topic", options.Mqtt.RetainedTopic) with { IsPrivileged = true },
                    State("mqtt.session-topic", options.Mqtt.WaitingTopic) with { IsPrivileged = true },
                    .. InventoryResource.Topics(Reads, options.Mqtt.HasListener ? options.Mqtt.MessageTopics() : []),
                ]),
        ]);

        static InventoryObject Service(string name, params InventoryResource[] resources) => new(InventoryObject.Service, name, resources);

        static InventoryResource State(string setting, string topic) => new(Owns, Topic, topic) { IsState = true, Setting = setting };
    }

    /// <summary>Returns the start of the application ids of persistent queries.</summary>
    public static string QueryPrefixOf(SqlOptions sql) => $"_confluent-ksql-{sql.ServiceId}query_";

    /// <summary>Returns whether a name is a service's topic, or looks like a copy of it with a prefix.</summary>
    /// <remarks>A short name needs a separator before it, so <c>app_configs</c> is not a copy of <c>_configs</c>.</remarks>
    public static bool IsCopyOf(string name, string topic) =>
        name == topic || (topic is ['_', ..] && name.EndsWith(topic, StringComparison.Ordinal)
            && (topic.Length >= MinDistinctiveLength || !char.IsLetterOrDigit(name[^(topic.Length + 1)])));

    /// <summary>Returns the names of the topics that are marked as privileged or as holding secrets.</summary>
    public IEnumerable<string> SensitiveTopics() => OwnedTopics().Select(static owned => owned.Topic)
        .Where(static topic => topic.IsPrivileged || topic.Secrets is not null).Select(static topic => topic.Name);

    /// <summary>Returns the topics that the objects own by their whole name.</summary>
    public IEnumerable<(InventoryObject Owner, InventoryResource Topic)> OwnedTopics() =>
        Objects.SelectMany(static owner => owner.Resources
            .Where(static resource => resource is { Use: Owns, Type: Topic, Match: InventoryMatch.Literal })
            .Select(resource => (owner, resource)));

    /// <summary>Returns whether a topic belongs to the broker or to one of the objects, and not to a user.</summary>
    public bool IsInternal(string topic) =>
        TopicName.IsInternal(topic) || topic is StandbyTopic or BackupStatusTopic or LossTopic or DefaultAuditTopic
        || FindOwned(topic) is not null;

    /// <summary>Returns the entry by which an object owns a topic; null if the topic is a user's.</summary>
    public InventoryResource? FindOwned(string topic) => Objects.SelectMany(static owner => owner.Resources)
        .FirstOrDefault(resource => resource is { Use: Owns, Type: Topic } && resource.Covers(topic));

    /// <summary>Returns the service whose settings name a topic for its state; null for any other topic.</summary>
    public TopicOwner? FindOwner(string topic) => (
        from service in Objects
        from resource in service.Resources
        where resource.IsState && resource.Covers(topic)
        let isDelay = service.Name == Queues && resource.Match == InventoryMatch.Prefix
        where !isDelay || int.TryParse(topic.AsSpan(resource.Name.Length), out _)
        select isDelay ? TopicOwner.Delays : TopicOwner.Service(service.Name)).FirstOrDefault();
}
