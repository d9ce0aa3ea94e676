using System.Text.Json.Serialization;

namespace ActorBroker.Model.Inventories;

/// <summary>An object of a cluster, with the topics, groups and transactional ids that it uses.</summary>
/// <param name="Kind">One of the constants of this type, or a kind that a newer node knows.</param>
internal sealed record InventoryObject(string Kind, string Name, IReadOnlyList<InventoryResource> Resources)
{
    /// <summary>A part of the product whose names follow from the node's settings.</summary>
    public const string Service = "service";
    public const string Connector = "connector";
    public const string Query = "query";
    public const string Link = "link";
    public const string Application = "application";
    public const string Queue = "queue";
    public const string Exchange = "exchange";

    /// <summary>The MQTT clients whose messages one Kafka topic holds.</summary>
    public const string Devices = "devices";

    /// <summary>Returns the state topics that the object owns by their whole name. The first defines a service's objects.</summary>
    public IEnumerable<string> StateTopics() => Resources
        .Where(static resource => resource is { IsState: true, Match: InventoryMatch.Literal }).Select(static resource => resource.Name);
}

/// <summary>A topic, group or transactional id, or a family of them, and how an object uses it.</summary>
internal sealed record InventoryResource(InventoryUse Use, InventoryResourceType Type, string Name, InventoryMatch Match = default)
{
    /// <summary>Gets whether the topic stores its owner's state, in a format that is not meant for users.</summary>
    public bool IsState { get; init; }

    /// <summary>Gets the node setting that names a service's state topic; null for other resources.</summary>
    public string? Setting { get; init; }

    /// <summary>Gets whether a writer of the topic can run work as any principal.</summary>
    public bool IsPrivileged { get; init; }

    /// <summary>Gets the field of the topic's records that holds secrets, as a path of <c>console.masking</c>; null for none.</summary>
    public string? Secrets { get; init; }

    public static IEnumerable<InventoryResource> Topics(InventoryUse use, IEnumerable<string> names) =>
        names.Distinct().Select(name => new InventoryResource(use, InventoryResourceType.Topic, name));

    /// <summary>Returns whether a literal or a prefix includes a name. Patterns are not evaluated.</summary>
    public bool Covers(string name) => Match == InventoryMatch.Prefix ? name.StartsWith(Name, StringComparison.Ordinal) : name == Name;
}

[JsonConverter(typeof(JsonStringEnumConverter<InventoryUse>))]
internal enum InventoryUse
{
    /// <summary>The resource exists for the object, and no other object writes to it.</summary>
    Owns,
    Reads,
    Writes,
}

[JsonConverter(typeof(JsonStringEnumConverter<InventoryResourceType>))]
internal enum InventoryResourceType
{
    Topic,
    Group,
    TransactionalId,
}

[JsonConverter(typeof(JsonStringEnumConverter<InventoryMatch>))]
internal enum InventoryMatch
{
    Literal,
    Prefix,

    /// <summary>A Java regular expression for the whole name. An object never owns a resource by a pattern.</summary>
    Pattern,
}
