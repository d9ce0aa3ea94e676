using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Filters;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>An event in the schema of its subscription.</summary>
/// <param name="Json">One object.</param>
internal readonly record struct OutgoingEvent(QueueDelivery Delivery, ReadOnlyMemory<byte> Json, GridSchema Schema)
{
    /// <summary>The header with which an event is stored, so that a delivery need not parse it.</summary>
    public const string DataVersion = "aeg-data-version";

    public const string CloudEventType = "application/cloudevents+json";

    /// <summary>Gets the options for JSON that is never part of a web page.</summary>
    public static JsonWriterOptions WriterOptions { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <param name="wanted">Null for the schema in which the event was published.</param>
    /// <exception cref="FormatException">The event cannot be delivered in that schema.</exception>
    public static OutgoingEvent Of(QueueDelivery delivery, GridSchema? wanted)
    {
        var message = delivery.Message;
        var schema = GridEvent.DeclaredSchemaOf(message) ?? (GridEvent.Of(message).Root.ValueKind == JsonValueKind.Object
            ? GridSchema.CustomEventSchema
            : throw new FormatException("A Kafka producer has written a record that is not a JSON object."));
        return (schema, wanted ?? schema) switch
        {
            var (actual, target) when actual == target => new(delivery, message.Body, schema),
            (GridSchema.EventGridSchema, GridSchema.CloudEvents) => new(delivery, Convert(GridEvent.Of(message)), GridSchema.CloudEvents),
            _ => throw new FormatException($"An event in {NameOf(schema)} cannot be converted to {NameOf(wanted!.Value)}."),
        };
    }

    public static string NameOf(GridSchema schema) => schema == GridSchema.CloudEvents ? "CloudEventSchemaV1_0" : $"{schema}";

    /// <summary>Writes a field with a value as it was received, unless that is missing.</summary>
    public static void Copy(Utf8JsonWriter writer, string name, JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Undefined)
        {
            writer.WritePropertyName(name);
            writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(value), skipInputValidation: true);
        }
    }

    public byte[] ToArray() => [(byte)'[', .. Json.Span, (byte)']'];

    /// <summary>Returns Event Grid's own headers.</summary>
    public IEnumerable<KeyValuePair<string, string>> ListHeaders(string subscription)
    {
        yield return new("aeg-event-type", "Notification");
        yield return new("aeg-subscription-name", subscription);
        yield return new("aeg-delivery-count", Delivery.Note.Returns.ToString(CultureInfo.InvariantCulture));
        yield return new(DataVersion, Delivery.Message.Properties.Headers?[DataVersion] as string ?? "");
        yield return new("aeg-metadata-version", "1");
    }

    /// <summary>Returns the values of the delivery properties. One whose field is missing or null is left out.</summary>
    /// <param name="properties">With their secrets decrypted.</param>
    public IEnumerable<KeyValuePair<string, string>> ListProperties(IReadOnlyList<GridProperty>? properties)
    {
        foreach (var property in properties ?? [])
        {
            var field = property.Path is null ? default : GridEvent.Of(Delivery.Message).Find(property.Path);
            var text = field.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null or JsonValueKind.String
                ? property.Text ?? property.Secret?.Value ?? GridEvent.TextOf(field)
                : field.GetRawText();
            if (text is not null)
            {
                yield return new(property.Name, text);
            }
        }
    }

    private static ReadOnlyMemory<byte> Convert(GridEvent source)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, WriterOptions);
        writer.WriteStartObject();
        writer.WriteString("specversion", "1.0");
        foreach (var name in (ReadOnlySpan<string>)["id", "source", "type", "subject", "time", "data"])
        {
            Copy(writer, name, source.Find(name));
        }

        if (GridEvent.TextOf(source.Find("dataVersion")) is { Length: > 0 } version)
        {
            writer.WriteString("dataversion", version);
        }

        writer.WriteEndObject();
        writer.Flush();
        return buffer.WrittenMemory;
    }
}
