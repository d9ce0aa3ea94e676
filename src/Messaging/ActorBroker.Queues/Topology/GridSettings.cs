using System.Text.Json.Serialization;
using ActorBroker.Model.Security;

namespace ActorBroker.Queues.Topology;

/// <summary>The schemas of Event Grid, by Azure's names. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<GridSchema>))]
internal enum GridSchema
{
    EventGridSchema,

    [JsonStringEnumMemberName("CloudEventSchemaV1_0")]
    CloudEvents,
    CustomEventSchema,
}

/// <summary>Where a subscription's events go. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<GridDestination>))]
internal enum GridDestination
{
    /// <summary>The events wait for a receiver. A topic has this value too.</summary>
    Pull,
    Webhook,
    ServiceBus,
    EventHub,
}

/// <summary>Makes an entity a topic or a subscription of Event Grid. See docs/formats/service-bus.md.</summary>
internal sealed record GridSettings(GridDestination Destination = GridDestination.Pull, string Target = "")
{
    /// <summary>The level of services.version at which all nodes know these settings, and can abandon a message with a delay.</summary>
    public const int MinVersion = 2;

    /// <summary>Follows a topic's name in its entity's path, so that a Service Bus queue can have the same name.</summary>
    public const string TopicSuffix = ".event-grid";

    private const string SecretPurpose = "a webhook";

    /// <summary>Gets what a topic accepts, or a subscription delivers; null for the schema of each request or event.</summary>
    public GridSchema? Schema { get; init; }

    /// <summary>Gets the query of a webhook's URL, with its question mark. <see cref="Target"/> has the rest.</summary>
    public Secret? Query { get; init; }

    public bool SkipsHandshake { get; init; }

    /// <summary>Gets whether the webhook has consented to deliveries at its present URL.</summary>
    public bool IsValidated { get; init; }

    public GridFilter? Filter { get; init; }

    /// <summary>Gets the headers or application properties that are added to each delivery.</summary>
    public IReadOnlyList<GridProperty>? Properties { get; init; }

    [JsonIgnore]
    public bool NeedsHandshake => Destination == GridDestination.Webhook && !SkipsHandshake && !IsValidated;

    /// <summary>Gets the secrets as they are stored, which may be encrypted.</summary>
    [JsonIgnore]
    public IEnumerable<Secret> Secrets => (Properties ?? []).Select(static property => property.Secret).Append(Query).OfType<Secret>();

    public static string PathOf(string topic, string? subscription = null) =>
        subscription is null ? topic + TopicSuffix : topic + TopicSuffix + BusEntity.SubscriptionInfix + subscription;

    /// <summary>Returns the names by which Event Grid's clients know an entity.</summary>
    public static (string Topic, string? Subscription) NamesOf(BusEntity entity) => entity.TopicPath is { } topic
        ? (topic[..^TopicSuffix.Length], entity.Path[(topic.Length + BusEntity.SubscriptionInfix.Length)..])
        : (entity.Path[..^TopicSuffix.Length], null);

    /// <inheritdoc cref="BusKey.MapSecrets"/>
    public GridSettings MapSecrets(Func<string, string, string> map)
    {
        return this with { Query = Map(Query), Properties = Properties?.Select(one => one with { Secret = Map(one.Secret) }).ToList() };

        Secret? Map(Secret? secret) => secret is null ? null : new(map(secret.Value, SecretPurpose));
    }
}

/// <summary>A delivery property. It has one of the three values.</summary>
/// <param name="Secret">The value of a webhook's header, which is often a credential.</param>
/// <param name="Path">The field of the event that has the value, such as <c>data.customer</c>.</param>
internal sealed record GridProperty(string Name, string? Text = null, Secret? Secret = null, string? Path = null);

/// <summary>The conditions that an event must all meet.</summary>
internal sealed record GridFilter
{
    /// <summary>Gets the event types; null for all.</summary>
    public IReadOnlyList<string>? EventTypes { get; init; }

    public string? SubjectPrefix { get; init; }

    public string? SubjectSuffix { get; init; }

    public bool IsSubjectCaseSensitive { get; init; }

    /// <summary>Gets whether a condition applies to the elements of an array.</summary>
    public bool SearchesArrays { get; init; }

    public IReadOnlyList<GridCondition>? Conditions { get; init; }
}

/// <summary>An advanced filter.</summary>
/// <param name="Numbers">The operands of a numeric operator. A range is two of them.</param>
internal sealed record GridCondition(
    GridOperator Operator, string Key, double[]? Numbers = null, string[]? Texts = null, bool? Flag = null);

/// <summary>The operators of advanced filters, by Azure's names. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<GridOperator>))]
internal enum GridOperator
{
    NumberLessThan,
    NumberLessThanOrEquals,
    NumberGreaterThan,
    NumberGreaterThanOrEquals,
    NumberIn,
    NumberNotIn,
    NumberInRange,
    NumberNotInRange,
    BoolEquals,
    StringIn,
    StringNotIn,
    StringContains,
    StringNotContains,
    StringBeginsWith,
    StringNotBeginsWith,
    StringEndsWith,
    StringNotEndsWith,
    IsNullOrUndefined,
    IsNotNull,
}
