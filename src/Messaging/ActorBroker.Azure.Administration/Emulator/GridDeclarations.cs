using System.Text.Json.Nodes;
using ActorBroker.Azure.Administration.Deliveries;
using ActorBroker.Model.Security;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Emulator;

/// <summary>Reads and writes Event Grid's topics and subscriptions as the entries of <c>apply</c>.</summary>
/// <remarks>The names are those of Azure and of the simulator's appsettings.json, whose reader shares these methods.</remarks>
internal static class GridDeclarations
{
    /// <summary>Stands for a secret in an export. In a declaration, it keeps the present secret.</summary>
    public const string Mask = "[hidden]";

    /// <summary>The fields that all subscriptions can have.</summary>
    public static readonly string[] CommonFields = ["disabled", "deliverySchema", "filter", "retryPolicy", "properties"];

    private const int MaxProperties = 10;
    private const int MaxTextLength = 4096;
    private const int MaxLockSeconds = 300;

    /// <summary>What Azure has and this does not, by the names of its fields.</summary>
    private static readonly Dictionary<string, string> Unsupported = new(StringComparer.OrdinalIgnoreCase)
    {
        ["domain"] = "domains are not supported. Declare each of their topics",
        ["domains"] = "domains are not supported. Declare each of their topics",
        ["maxEventsPerBatch"] = "batched delivery is not supported. Remove the field, and each request has one event",
        ["preferredBatchSizeInKilobytes"] = "batched delivery is not supported. Remove the field, and each request has one event",
        ["inputSchemaMapping"] = "input mappings are not supported. Remove the field, and custom events are delivered unchanged",
    };

    private static readonly string[] ReservedHeaders =
        ["aeg-", "content-", "host", "connection", "transfer-encoding", "expect", "upgrade", "origin", "webhook-request-"];

    public static EmulatorItem Read(ConfigValue entry) => entry["subscription"].IsMissing
        ? Try(entry["topic"].Text, null, () =>
            ReadTopic(entry["topic"].Text, Supported(entry).WithOnly("topic", "inputSchema", "disabled")))
        : Try(entry["topic"].Text, entry["subscription"].Text, () =>
        {
            string[] fields = ["topic", "subscription", .. CommonFields];
            var (destination, own) = Supported(entry) switch
            {
                _ when !entry["endpoint"].IsMissing => (ReadWebhook(entry["endpoint"], entry), (string[])["endpoint", "disableValidation"]),
                _ when !entry["serviceBus"].IsMissing => (ReadTarget(GridDestination.ServiceBus, entry["serviceBus"]), ["serviceBus"]),
                _ when !entry["eventHub"].IsMissing => (ReadTarget(GridDestination.EventHub, entry["eventHub"]), ["eventHub"]),
                _ when entry["pull"].Flag == true => (new GridSettings(), ["pull", "receiveLockDurationInSeconds"]),
                _ => throw entry.Error("a subscription needs endpoint, serviceBus, eventHub or pull: true"),
            };
            return ReadSubscription(entry["topic"].Text, entry["subscription"].Text, destination, entry.WithOnly([.. fields, .. own]));
        });

    /// <summary>Returns an item, or the reason why it is invalid.</summary>
    public static EmulatorItem Try(string topic, string? subscription, Func<BusEntity> read) => EmulatorConfig.Try(
        subscription is null ? "topic" : "subscription", GridSettings.PathOf(topic, subscription),
        () => new EmulatorEntity(read(), [], null));

    /// <summary>Rejects an object that asks for a feature which is not built.</summary>
    public static ConfigValue Supported(ConfigValue value) =>
        value.Fields.Find(static field => Unsupported.ContainsKey(field.Name)) is ({ } name, var field)
            ? throw field.Error(Unsupported[name])
            : value;

    /// <summary>A topic has no size limit, because one subscription's backlog would otherwise reject the events of all.</summary>
    public static BusEntity ReadTopic(string name, ConfigValue value) => new(BusKind.Topic, GridSettings.PathOf(name))
    {
        Grid = new() { Schema = ReadSchema(value["inputSchema"]) },
        Status = value["disabled"].Flag == true ? BusStatus.SendDisabled : BusStatus.Active,
        MaxSizeMegabytes = 1 << 30,
    };

    public static BusEntity ReadSubscription(string topic, string name, GridSettings destination, ConfigValue value)
    {
        var retries = value["retryPolicy"].WithOnly("enabled", "maxDeliveryAttempts", "eventTimeToLiveInMinutes");
        var (maxAttempts, maxMinutes) = LimitsOf(destination);
        var properties = value["properties"].Fields.ConvertAll(field => ReadProperty(field.Name, field.Value, destination.Destination));
        if (properties.Count > (destination.Destination == GridDestination.Pull ? 0 : MaxProperties))
        {
            throw value["properties"].Error($"a subscription that pushes its events can have up to {MaxProperties}, and any other none");
        }

        return new(BusKind.Subscription, GridSettings.PathOf(topic, name))
        {
            Grid = destination with
            {
                Schema = ReadSchema(value["deliverySchema"]) ?? destination.Schema,
                Filter = GridFilterFormat.Read(value["filter"]) ?? destination.Filter,
                Properties = properties is [] ? null : properties,
            },
            Status = value["disabled"].Flag == true ? BusStatus.Disabled : BusStatus.Active,
            MaxDeliveryCount = retries["enabled"].Flag == false ? 1 : retries["maxDeliveryAttempts"].ToNumber(maxAttempts) ?? maxAttempts,
            TtlMs = 60_000L * (retries["eventTimeToLiveInMinutes"].ToNumber(maxMinutes) ?? maxMinutes),
            LockDurationMs = 1000L * (value["receiveLockDurationInSeconds"].ToNumber(MaxLockSeconds) ?? 60),
            DeadLettersOnExpiry = true,
            Rules = [BusRule.Default],
        };
    }

    /// <summary>Splits a URL into its public part and its query. An error never quotes it.</summary>
    public static GridSettings ReadWebhook(ConfigValue endpoint, ConfigValue subscription)
    {
        var text = endpoint.Text.Trim();
        if (text.Length > MaxTextLength || !Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
        {
            throw endpoint.Error($"expected an http or https URL of at most {MaxTextLength} characters");
        }

        return url.UserInfo is not "" ? throw endpoint.Error("the URL has a user name. Put an Authorization header in properties instead")
            : new(GridDestination.Webhook, url.GetLeftPart(UriPartial.Path))
            {
                Query = text.EndsWith($"?{Mask}", StringComparison.Ordinal) ? new(Mask) : url.Query is "" ? null : new(url.Query),
                SkipsHandshake = subscription["disableValidation"].Flag ?? false,
            };
    }

    public static GridSettings ReadTarget(GridDestination destination, ConfigValue name) =>
        name.Text.Trim() is { Length: > 0 and <= 260 } text
            ? new(destination, text)
            : throw name.Error("expected a name of 1 to 260 characters");

    public static GridSchema? ReadSchema(ConfigValue value) => value.IsMissing ? null : value.Text.ToLowerInvariant() switch
    {
        "eventgridschema" => GridSchema.EventGridSchema,
        "cloudeventschemav1_0" or "cloudeventv1_0" => GridSchema.CloudEvents,
        "customeventschema" or "custominputschema" => GridSchema.CustomEventSchema,
        _ => throw value.Error("expected EventGridSchema, CloudEventSchemaV1_0 or CustomEventSchema"),
    };

    /// <summary>Returns an entry without the defaults, and with a mask for each secret.</summary>
    public static JsonObject Write(BusEntity entity)
    {
        var (grid, (topic, name)) = (entity.Grid!, GridSettings.NamesOf(entity));
        var schema = grid.Schema is { } known ? OutgoingEvent.NameOf(known) : null;
        (string, JsonNode?) disabled = ("disabled", entity.Status == BusStatus.Active ? null : true);
        var (maxAttempts, maxMinutes) = LimitsOf(grid);
        return name is null ? ConfigValue.ObjectOf(("topic", topic), ("inputSchema", schema), disabled) : ConfigValue.ObjectOf(
            ("topic", topic),
            ("subscription", name),
            grid.Destination switch
            {
                GridDestination.Webhook => ("endpoint", grid.Query is null ? grid.Target : $"{grid.Target}?{Mask}"),
                GridDestination.ServiceBus => ("serviceBus", grid.Target),
                GridDestination.EventHub => ("eventHub", grid.Target),
                _ => ("pull", true),
            },
            ("disableValidation", grid.SkipsHandshake ? true : null),
            ("receiveLockDurationInSeconds", entity.LockDurationMs == 60_000 ? null : entity.LockDurationMs / 1000),
            disabled,
            ("deliverySchema", schema),
            ("filter", grid.Filter is { } filter ? GridFilterFormat.Write(filter) : null),
            ("retryPolicy", ConfigValue.ObjectOf(
                ("maxDeliveryAttempts", entity.MaxDeliveryCount == maxAttempts ? null : entity.MaxDeliveryCount),
                ("eventTimeToLiveInMinutes", entity.TtlMs / 60_000 == maxMinutes ? null : entity.TtlMs / 60_000))),
            ("properties", ConfigValue.ObjectOf([.. (grid.Properties ?? []).Select(static one => (one.Name, WriteProperty(one)))])));
    }

    /// <summary>Returns Azure's maximum attempts and minutes, which are also the defaults.</summary>
    private static (int Attempts, int Minutes) LimitsOf(GridSettings grid) =>
        grid.Destination == GridDestination.Pull ? (10, 10_080) : (30, 1440);

    private static JsonNode? WriteProperty(GridProperty property) =>
        ConfigValue.ObjectOf(("type", property.Path is null ? "static" : "dynamic"), ("value", property.Path ?? property.Text ?? Mask));

    private static GridProperty ReadProperty(string name, ConfigValue value, GridDestination destination)
    {
        var text = value.WithOnly("type", "value")["value"].Text;
        var isHeader = destination == GridDestination.Webhook;
        var isReserved = ReservedHeaders.Take(isHeader ? int.MaxValue : 1).Any(reserved => reserved.EndsWith('-')
            ? name.StartsWith(reserved, StringComparison.OrdinalIgnoreCase)
            : name.Equals(reserved, StringComparison.OrdinalIgnoreCase));
        if (name.Length > 100 || !SharedAccessKey.IsName(name) || isReserved)
        {
            throw value.Error("the name is reserved, or does not consist of up to 100 letters, digits, hyphens, underscores and periods");
        }

        return text.Length > MaxTextLength || text.Any(char.IsControl)
            ? throw value["value"].Error($"it can have at most {MaxTextLength} characters, and no line breaks")
            : value["type"].Text.ToLowerInvariant() switch
            {
                "static" => isHeader ? new(name, Secret: new(text)) : new(name, Text: text),
                "dynamic" => new(name, Path: text),
                _ => throw value["type"].Error("expected static or dynamic"),
            };
    }
}
