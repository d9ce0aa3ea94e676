using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Azure.Administration.Deliveries;
using ActorBroker.Azure.Administration.Emulator;
using ActorBroker.Azure.Administration.Settings;
using ActorBroker.Client;
using ActorBroker.Queues;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Common;

/// <summary>Writes the field <c>service_bus</c> of a queue that is a Service Bus entity.</summary>
internal static class ServiceBusJson
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <param name="stats">Null if the entity's node is unavailable.</param>
    public static JsonObject Of(ManagementCall call, QueueDefinition queue, QueueStats? stats)
    {
        var entity = queue.Bus!;
        var view = new JsonObject
        {
            ["kind"] = entity.Kind.ToString().ToLowerInvariant(), ["path"] = entity.Path,
            ["settings"] = new JsonObject(new EntitySettings(call.Service.Context.Options).Read(entity)
                .Select(static setting => KeyValuePair.Create<string, JsonNode?>(setting.Key, setting.Value))),
        };
        if (entity.Grid is not null)
        {
            view["event_grid"] = true;
            view["settings"] = GridSettingsOf(call, entity);
        }

        if (entity.TopicPath is { } topic)
        {
            view["topic"] = BusEntity.NameOf(topic).Name;
        }
        else if (entity.Kind == BusKind.Topic)
        {
            view["subscriptions"] = call.State.SubscriptionsOf(queue.Name).Count();
        }

        if (stats is not null)
        {
            view["counts"] = CountsOf(stats.Bus ?? new(0, 0, 0, 0, 0, 0, 0, 0, 0));
        }

        return view;
    }

    /// <summary>Adds what would make a list too large.</summary>
    public static void AddDetails(JsonNode view, ManagementCall call, QueueDefinition queue)
    {
        view["rules"] = new JsonArray(
        [
            .. queue.Bus!.Rules.Where(_ => queue.Bus.Grid is null).Select(static rule => new JsonObject
            {
                ["name"] = rule.Name, ["filter"] = TextOf(rule.Sql) ?? TextOf(rule.Correlation!), ["action"] = TextOf(rule.Action),
            }),
        ]);
        view["destinations"] = new JsonArray(
        [
            .. QueueInventory.DestinationsOf(call.State, queue)
                .Where(next => call.Permissions.AllowsQueue(AclOperation.Describe, next.Name))
                .Select(static next => JsonValue.Create(next.Name.Name)),
        ]);
    }

    /// <summary>Returns the fields of the declaration as text, with a topic's URL or the state of a webhook's handshake.</summary>
    private static JsonObject GridSettingsOf(ManagementCall call, BusEntity entity) => ConfigValue.ObjectOf(
    [
        ("url", entity.Kind == BusKind.Topic ? GridUrls.OfTopic(call.Service.Context, GridSettings.NamesOf(entity).Topic) : null),
        .. GridDeclarations.Write(entity).Select(static field =>
            (field.Key, (JsonNode?)(field.Value is JsonValue ? $"{field.Value}" : field.Value!.ToJsonString(Readable)))),
        ("handshake", entity.Grid!.NeedsHandshake ? "pending" : entity.Grid.IsValidated ? "done" : null),
    ]);

    private static JsonObject CountsOf(BusCounts counts) => new()
    {
        ["total"] = counts.Messages, ["active"] = counts.Active, ["deferred"] = counts.Deferred, ["scheduled"] = counts.Scheduled,
        ["dead_letters"] = counts.DeadLetters, ["transfers"] = counts.Transfers, ["transfer_dead_letters"] = counts.TransferDeadLetters,
        ["sessions"] = counts.Sessions, ["bytes"] = counts.Bytes,
    };

    private static string? TextOf(SqlText? sql) => sql is null ? null
        : EntityJson.Printable(sql.Parameters.Count == 0 ? sql.Text : $"{sql.Text} with {TextOf(sql.Parameters)}");

    private static string TextOf(CorrelationMatch match) => "correlation: " + TextOf(new FieldTable(
    [
        .. CorrelationFields.Read(match).Select(static field => KeyValuePair.Create<string, object?>($"sys.{field.Name}", field.Value)),
        .. match.Properties.Fields,
    ]));

    private static string TextOf(FieldTable table) =>
        string.Join(", ", EntityJson.Of(table).AsObject().Select(static field => $"{field.Key} = {field.Value ?? "null"}"));
}
