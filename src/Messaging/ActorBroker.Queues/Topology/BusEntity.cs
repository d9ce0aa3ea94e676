using System.Text.Json.Serialization;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Topology;

[JsonConverter(typeof(JsonStringEnumConverter<BusKind>))]
internal enum BusKind
{
    Queue,
    Topic,
    Subscription,
}

[JsonConverter(typeof(JsonStringEnumConverter<BusStatus>))]
internal enum BusStatus
{
    Active,
    Disabled,
    SendDisabled,
    ReceiveDisabled,
}

/// <summary>The settings of a Service Bus queue, topic or subscription. Each is a durable queue of the default virtual host.</summary>
/// <param name="Path">The name as it was created: <c>orders</c>, or <c>events/Subscriptions/audit</c>.</param>
internal sealed record BusEntity(BusKind Kind, string Path)
{
    /// <summary>The text between a topic's path and a subscription's name.</summary>
    public const string SubscriptionInfix = "/Subscriptions/";

    /// <summary>Gets the id of this version of the settings, by which concurrent changes are detected.</summary>
    public Guid Revision { get; init; }

    /// <summary>Gets the key with which the entity signs its notes. It must not be shown to clients.</summary>
    public Guid Secret { get; init; }

    public long CreatedMs { get; init; }

    /// <summary>Gets the time of the last change, other than one of the rules.</summary>
    public long UpdatedMs { get; init; }

    public BusStatus Status { get; init; }

    public long LockDurationMs { get; init; } = 60_000;

    public int MaxDeliveryCount { get; init; } = 10;

    /// <summary>Gets the default and the maximum time to live of a message; null for none.</summary>
    public long? TtlMs { get; init; }

    public bool DeadLettersOnExpiry { get; init; }

    public bool DeadLettersOnFilterError { get; init; } = true;

    public bool RequiresSession { get; init; }

    public bool DetectsDuplicates { get; init; }

    public long DuplicateWindowMs { get; init; } = 600_000;

    /// <summary>Gets the time after which an unused entity is deleted; null for never.</summary>
    public long? IdleTimeoutMs { get; init; }

    public long MaxSizeMegabytes { get; init; } = 1024;

    /// <summary>Gets the maximum size of a message; null for queues.max-message-size, which also limits it.</summary>
    public long? MaxMessageKilobytes { get; init; }

    /// <summary>Gets the path of the queue or topic that gets all messages.</summary>
    public string? ForwardTo { get; init; }

    /// <summary>Gets the path of the queue or topic that gets all dead letters.</summary>
    public string? ForwardDeadLettersTo { get; init; }

    /// <summary>Gets the user as whom a subscription reads its topic; null in release 0.5.0.</summary>
    public StoredUser? Subscriber { get; init; }

    /// <summary>Gets the user that set <see cref="ForwardTo"/>; null in release 0.5.0.</summary>
    public StoredUser? Forwarder { get; init; }

    /// <summary>Gets the user that set <see cref="ForwardDeadLettersTo"/>; null in release 0.5.0.</summary>
    public StoredUser? DeadLetterForwarder { get; init; }

    /// <summary>
    /// Gets the settings that have no effect on messages, such as UserMetadata, by their names in the administration
    /// API.
    /// </summary>
    public FieldTable Annotations { get; init; } = FieldTable.Empty;

    /// <summary>Gets the authorization rules; null if there are none. They need <c>services.version</c> 1.</summary>
    public IReadOnlyList<BusKey>? Keys { get; init; }

    /// <summary>Gets the settings of an Event Grid topic or subscription; null for an entity of Service Bus.</summary>
    public GridSettings? Grid { get; init; }

    /// <summary>Gets a subscription's rules, in the order of their creation.</summary>
    public IReadOnlyList<BusRule> Rules { get; init; } = [];

    /// <summary>Gets the path of a subscription's topic; null for other entities.</summary>
    [JsonIgnore]
    public string? TopicPath =>
        Kind == BusKind.Subscription && Path.LastIndexOf(SubscriptionInfix, StringComparison.OrdinalIgnoreCase) is >= 0 and var end
            ? Path[..end]
            : null;

    [JsonIgnore]
    public string Description => $"{(Grid is null ? "" : "Event Grid ")}{Kind.ToString().ToLowerInvariant()} '{Path}'";

    /// <summary>Returns the name of the queue that stores an entity. Paths ignore case.</summary>
    public static EntityName NameOf(string path) => new(VirtualHostDefinition.Default, path.ToLowerInvariant());
}

/// <summary>A subscription's rule. It has either an SQL filter or a correlation filter.</summary>
internal sealed record BusRule(string Name, SqlText? Sql = null, CorrelationMatch? Correlation = null, SqlText? Action = null)
{
    /// <summary>Gets the rule that a subscription has unless it is created with another.</summary>
    public static BusRule Default { get; } = new("$Default", SqlText.True);

    public long CreatedMs { get; init; }
}

/// <summary>An SQL filter or action.</summary>
/// <param name="Parameters">The values by their names, including the @.</param>
internal sealed record SqlText(string Text, FieldTable Parameters)
{
    public static SqlText True { get; } = new("1=1", FieldTable.Empty) { IsConstant = true };

    public static SqlText False { get; } = new("1=0", FieldTable.Empty) { IsConstant = true };

    /// <summary>Gets whether the filter was created as a TrueFilter or a FalseFilter, which is how it is read back.</summary>
    public bool IsConstant { get; init; }
}

/// <summary>The values that a message must have; null where any value matches.</summary>
/// <param name="Properties">The application properties.</param>
internal sealed record CorrelationMatch(FieldTable Properties)
{
    public string? CorrelationId { get; init; }

    public string? MessageId { get; init; }

    public string? To { get; init; }

    public string? ReplyTo { get; init; }

    public string? Subject { get; init; }

    public string? SessionId { get; init; }

    public string? ReplyToSessionId { get; init; }

    public string? ContentType { get; init; }
}
