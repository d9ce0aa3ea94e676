using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Filters;

/// <summary>Reads the fields of an Event Grid event that is stored as a message. This class is thread-safe.</summary>
internal sealed class GridEvent
{
    /// <summary>The subscriptions of a topic share each message, and so one parse.</summary>
    private static readonly ConditionalWeakTable<QueueMessage, GridEvent> Parsed = [];

    private GridEvent(QueueMessage message)
    {
        try
        {
            Root = JsonElement.Parse(message.Body.Span);
        }
        catch (JsonException)
        {
            // A Kafka producer can write anything to the entity's topic.
        }

        Schema = DeclaredSchemaOf(message) ?? GridSchema.CustomEventSchema;
    }

    /// <summary>Gets the event; undefined if the body is not JSON.</summary>
    public JsonElement Root { get; }

    public GridSchema Schema { get; }

    public static GridEvent Of(QueueMessage message) => Parsed.GetValue(message, static one => new(one));

    /// <summary>Returns the schema in which a message was published; null if it came through another protocol, and is unchecked.</summary>
    public static GridSchema? DeclaredSchemaOf(QueueMessage message) => message.Properties.Type switch
    {
        nameof(GridSchema.EventGridSchema) => GridSchema.EventGridSchema,
        nameof(GridSchema.CloudEvents) => GridSchema.CloudEvents,
        nameof(GridSchema.CustomEventSchema) => GridSchema.CustomEventSchema,
        _ => null,
    };

    /// <summary>Returns the text of a string; null for any other value, and for an unpaired surrogate.</summary>
    public static string? TextOf(JsonElement value)
    {
        try
        {
            return value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Returns a field of an object, preferring the exact spelling; undefined if it is missing.</summary>
    public static JsonElement FieldOf(JsonElement value, string name)
    {
        try
        {
            return value.ValueKind != JsonValueKind.Object ? default
                : value.TryGetProperty(name, out var exact) ? exact
                : value.EnumerateObject().FirstOrDefault(field => field.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;
        }
        catch (InvalidOperationException)
        {
            return default; // A name has an unpaired surrogate.
        }
    }

    /// <summary>Returns the value at a path such as <c>data.order.total</c>; undefined if it is missing.</summary>
    /// <remarks>An event also has the fields of its CloudEvents form. A custom event without data is its own data.</remarks>
    public JsonElement Find(string path)
    {
        var names = path.Split('.');
        var first = (Schema, names[0].ToLowerInvariant()) switch
        {
            (GridSchema.CloudEvents, "eventtype") => FieldOf(Root, "type"),
            (GridSchema.CloudEvents, "eventid") => FieldOf(Root, "id"),
            (GridSchema.EventGridSchema, "type") => FieldOf(Root, "eventType"),
            (GridSchema.EventGridSchema, "source") => FieldOf(Root, "topic"),
            (GridSchema.EventGridSchema, "time") => FieldOf(Root, "eventTime"),
            (GridSchema.CustomEventSchema, "data") when FieldOf(Root, "data").ValueKind == JsonValueKind.Undefined => Root,
            _ => FieldOf(Root, names[0]),
        };
        return names.Skip(1).Aggregate(first, FieldOf);
    }
}
