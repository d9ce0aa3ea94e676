using System.Text.Json.Nodes;

namespace ActorBroker.Cli.Declarations;

/// <summary>An Event Grid topic or subscription, in a file or in the cluster. The node checks its fields.</summary>
internal sealed record DeclaredGridEntity(int Line, JsonObject Values) : DeclaredEntity(Line, Values)
{
    public override string Path => Values["subscription"] is { } name ? $"{TopicPath}/Subscriptions/{name}" : TopicPath;

    public override IEnumerable<string> Dependencies => Values["subscription"] is null
        ? []
        : new[] { TopicPath, Values["serviceBus"]?.ToString() }.OfType<string>().Select(static name => name.ToLowerInvariant());

    public override IEnumerable<string> FieldNames => Values.Select(static one => one.Key).Except(["topic", "subscription"]);

    private string TopicPath => $"{Values["topic"]}.event-grid";

    public static DeclaredEntity ParseEntry(YamlValue value)
    {
        var entry = new DeclarationFields(
            value, "an entry of eventGrid", "topic", "inputSchema", "disabled", "subscription", "endpoint", "disableValidation",
            "serviceBus", "eventHub", "pull", "receiveLockDurationInSeconds", "deliverySchema", "filter", "retryPolicy", "properties");
        return entry.Text("topic") is null
            ? throw entry.Error("an entry of eventGrid needs topic, or both topic and subscription.")
            : new DeclaredGridEntity(entry.Line, value.ToJson()!.AsObject());
    }

    /// <summary>Replaces the <c>${env:NAME}</c> placeholders in a webhook's URL and headers.</summary>
    public override JsonObject Resolve(ApplyPlan plan) => MapSecrets((text, _) =>
        text.Contains("${", StringComparison.Ordinal) ? plan.Resolve(new DeclaredSecret(Line, text)) : text);

    /// <summary>Returns the text of a field, with its secrets masked; null if the entry leaves it out.</summary>
    public override string? Find(string name) => RoutingEntry.TextOf(MapSecrets(static (text, isUrl) =>
        !isUrl ? DeclaredSecret.Mask : text.Split('?', 2) is [var address, _] ? $"{address}?{DeclaredSecret.Mask}" : text)[name]);

    /// <param name="map">Gets the text, and whether it is the URL.</param>
    private JsonObject MapSecrets(Func<string, bool, string> map)
    {
        var copy = Values.DeepClone().AsObject();
        if (copy["endpoint"] is JsonValue endpoint)
        {
            copy["endpoint"] = map($"{endpoint}", true);
            var headers = (copy["properties"] as JsonObject ?? []).Select(static header => header.Value).OfType<JsonObject>();
            foreach (var header in headers.Where(static one => !"dynamic".Equals($"{one["type"]}", StringComparison.OrdinalIgnoreCase)))
            {
                header["value"] = header["value"] is JsonValue value ? map($"{value}", false) : null;
            }
        }

        return copy;
    }
}
