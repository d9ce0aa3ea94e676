using System.Text.Json.Nodes;

namespace ActorBroker.Cli.Declarations;

/// <summary>A Service Bus entity, in a file or in the cluster. The node checks its settings and rules.</summary>
internal record DeclaredEntity(int Line, JsonObject Values)
{
    public virtual string Path =>
        Values["subscription"] is { } name ? $"{Values["topic"]}/Subscriptions/{name}" : $"{Values["queue"] ?? Values["topic"]}";

    /// <summary>Gets the name of the queue that stores the entity. Paths ignore case.</summary>
    public string QueueName => Path.ToLowerInvariant();

    public JsonObject Settings => Values["settings"] as JsonObject ?? [];

    /// <summary>Gets the queue names of the forwarding's destinations, by setting.</summary>
    public Dictionary<string, string> Targets => Settings
        .Where(static one => one.Key.StartsWith("Forward", StringComparison.OrdinalIgnoreCase))
        .ToDictionary(static one => one.Key, static one => $"{one.Value}".ToLowerInvariant());

    /// <summary>Gets the queue names of what must exist for this entity.</summary>
    public virtual IEnumerable<string> Dependencies =>
        Targets.Values.Concat(Values["subscription"] is null ? [] : [$"{Values["topic"]}".ToLowerInvariant()]);

    /// <summary>Gets the names of what the entry sets.</summary>
    public virtual IEnumerable<string> FieldNames =>
        Settings.Select(static one => one.Key).Append("Rules").Where(name => Find(name) is not null);

    public static DeclaredEntity Parse(YamlValue value)
    {
        var entry = new DeclarationFields(value, "a Service Bus entity", "queue", "topic", "subscription", "settings", "rules");
        return (entry.Text("queue"), entry.Text("topic"), entry.Text("subscription")) is (not null, null, null) or (null, not null, _)
            ? new(entry.Line, value.ToJson()!.AsObject())
            : throw entry.Error("an entity needs queue, or topic, or both topic and subscription.");
    }

    /// <summary>Returns a copy of the entry for the node.</summary>
    public virtual JsonObject Resolve(ApplyPlan plan) => Values.DeepClone().AsObject();

    /// <summary>Returns the text of a setting or of <c>Rules</c>; null if the entry leaves it out.</summary>
    public virtual string? Find(string name) => RoutingEntry.TextOf(
        name == "Rules" ? Values["rules"] : Settings.FirstOrDefault(one => one.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Value);
}
