using System.Buffers;
using System.Globalization;
using System.Net.Http.Headers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using System.Web;
using ActorBroker.Azure.Administration.Deliveries;
using ActorBroker.Model.Text;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using Microsoft.AspNetCore.Http;
using static ActorBroker.Queues.Filters.GridEvent;

namespace ActorBroker.Azure.Administration.EventGrid;

/// <summary>Checks the events of a request, and turns them into messages. One bad event rejects them all.</summary>
/// <param name="required">The only schema that is accepted; null to detect it.</param>
internal sealed class PublishedEvents(string topic, GridSchema? required)
{
    /// <summary>Azure documents 1 MB for both, and enforces these.</summary>
    public const int MaxRequestBytes = 1_536_000;
    private const int MaxEventBytes = 1_049_600;

    private const int MaxCount = 5000;
    private const int MaxDataVersionLength = 200;

    private static readonly string[] EnvelopeFields =
        ["id", "topic", "subject", "eventType", "eventTime", "data", "dataVersion", "metadataVersion"];

    /// <summary>Gets whether the names of attributes must follow CloudEvents, without which a receiving SDK cannot read a batch.</summary>
    public bool ChecksAttributeNames { get; init; }

    public static QueueException RequestTooLarge() => new(QueueError.TooLarge, $"A request can have at most {MaxRequestBytes} bytes.");

    /// <exception cref="ServiceException">The request or an event is malformed or too large.</exception>
    public List<QueueMessage> Read(HttpRequest request, byte[] body)
    {
        var type = MediaTypeHeaderValue.TryParse(request.ContentType, out var header) ? header.MediaType!.ToLowerInvariant() : null;
        var isCloud = type?.StartsWith("application/cloudevents", StringComparison.Ordinal) == true;
        if (!isCloud && request.Headers.ContainsKey("ce-specversion"))
        {
            body = FromBinaryMode(request, type, body);
            isCloud = true;
        }
        else if ((request.ContentType is not null && !IsJson(type)) || request.Headers.ContentEncoding is [not "identity", ..])
        {
            throw Unsupported("The body must be uncompressed JSON: application/json, or application/cloudevents-batch+json.");
        }

        if (isCloud && required == GridSchema.EventGridSchema)
        {
            throw Unsupported($"The topic '{topic}' accepts events in EventGridSchema, as application/json.");
        }

        using var document = Parse(body);
        var root = document.RootElement;
        var isArray = root.ValueKind == JsonValueKind.Array;
        if (isArray && root.GetArrayLength() > MaxCount)
        {
            throw new QueueException(QueueError.TooLarge, $"A request can have at most {MaxCount} events.");
        }

        List<JsonElement> events = isArray ? [.. root.EnumerateArray()] : [root];
        var schema = required ?? (isCloud || FieldOf(events.FirstOrDefault(), "specversion").ValueKind != JsonValueKind.Undefined
            ? GridSchema.CloudEvents
            : GridSchema.EventGridSchema);
        return schema == GridSchema.EventGridSchema && !isArray
            ? throw QueueException.Invalid("Events in EventGridSchema must be in a JSON array.")
            : [.. events.Select((one, index) => ToMessage(one, index, schema))];
    }

    private static ServiceException Unsupported(string message) => new(415, "UNSUPPORTED_MEDIA_TYPE", message);

    private static bool IsJson(string? type) => type is "application/json" or "text/json" or [.., '+', 'j', 's', 'o', 'n'];

    private static JsonDocument Parse(ReadOnlyMemory<byte> json)
    {
        try
        {
            return Utf8.IsValid(json.Span)
                ? JsonDocument.Parse(json.Span.StartsWith(Encoding.UTF8.Preamble) ? json[Encoding.UTF8.Preamble.Length..] : json)
                : throw new JsonException("It is not encoded as UTF-8.");
        }
        catch (JsonException error)
        {
            throw QueueException.Invalid($"The body is not valid JSON: {TextInput.Excerpt(error.Message, 300)}");
        }
    }

    /// <summary>Converts a CloudEvent whose attributes are percent-encoded headers, and whose data is the body.</summary>
    private static byte[] FromBinaryMode(HttpRequest request, string? type, byte[] body) => Write(writer =>
    {
        foreach (var (name, value) in request.Headers.Where(static one => one.Key.StartsWith("ce-", StringComparison.OrdinalIgnoreCase)))
        {
            writer.WriteString(
                name[3..].ToLowerInvariant() is var attribute and not ("data" or "data_base64" or "datacontenttype")
                    ? attribute
                    : throw QueueException.Invalid($"The header {name} is not allowed. The body and Content-Type have its value."),
                Unescape(name, value.ToString() is ['"', .. var quoted, '"'] ? quoted : value.ToString()));
        }

        if (type is not null)
        {
            writer.WriteString("datacontenttype", request.ContentType);
        }

        if (body is not [] && IsJson(type))
        {
            using var data = Parse(body);
            OutgoingEvent.Copy(writer, "data", data.RootElement);
        }
        else if (body is not [])
        {
            writer.WriteBase64String("data_base64", body);
        }
    });

    private static string Unescape(string header, string value) =>
        HttpUtility.UrlDecodeToBytes(value.Replace("+", "%2B", StringComparison.Ordinal)) is var bytes && Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw QueueException.Invalid($"The header {header} is not percent-encoded UTF-8.");

    private static byte[] Write(Action<Utf8JsonWriter> writeFields)
    {
        var buffer = new ArrayBufferWriter<byte>(1024);
        using var writer = new Utf8JsonWriter(buffer, OutgoingEvent.WriterOptions);
        writer.WriteStartObject();
        writeFields(writer);
        writer.WriteEndObject();
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    private static bool IsMissing(JsonElement value) => value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null;

    private static bool IsTime(JsonElement value) => value.ValueKind == JsonValueKind.String && value.TryGetDateTimeOffset(out _);

    private static string? FindMissing(Func<string, JsonElement> field, params string[] names) =>
        Array.Find(names, name => string.IsNullOrWhiteSpace(TextOf(field(name)))) is { } missing
            ? $"the field '{missing}' must be a string that is not empty"
            : null;

    private static string? FindGridProblem(JsonElement one) => FindMissing(name => FieldOf(one, name), "id", "subject", "eventType")
        ?? (ReadTime(FieldOf(one, "eventTime")) is null ? "the field 'eventTime' must be a time such as 2030-01-02T13:04:05Z"
            : FieldOf(one, "metadataVersion") is var version && !IsMissing(version) && (TextOf(version) ?? version.GetRawText()) != "1"
                ? "the field 'metadataVersion' must be \"1\", or be left out"
            : FieldOf(one, "topic") is var source && !IsMissing(source) && TextOf(source) is null ? "the field 'topic' must be a string"
            : DataVersionOf(one) is not { Length: <= MaxDataVersionLength }
                ? $"the field 'dataVersion' must be a string of at most {MaxDataVersionLength} characters"
            : null);

    private static string? DataVersionOf(JsonElement one) => FieldOf(one, "dataVersion") is var version && IsMissing(version) ? ""
        : version.ValueKind == JsonValueKind.Number ? version.GetRawText()
        : TextOf(version);

    /// <summary>Returns a time in ISO 8601, which is all that the receiving SDKs read. Azure accepts other forms too.</summary>
    private static string? ReadTime(JsonElement value) => IsTime(value) ? TextOf(value)
        : DateTimeOffset.TryParse(TextOf(value), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            && TextOf(value)!.Contains(time.ToString("yyyy", CultureInfo.InvariantCulture), StringComparison.Ordinal)
            ? time.ToString("O", CultureInfo.InvariantCulture)
            : null;

    private string? FindCloudProblem(JsonElement one)
    {
        return FindMissing(Attribute, "id", "source", "type")
            ?? (TextOf(Attribute("specversion")) != "1.0" ? "the field 'specversion' must be \"1.0\""
                : !IsMissing(Attribute("time")) && !IsTime(Attribute("time"))
                    ? "the field 'time' must be a time such as 2030-01-02T13:04:05Z"
                : Array.Find(["subject", "datacontenttype", "dataschema"], name =>
                    !IsMissing(Attribute(name)) && TextOf(Attribute(name)) is null)
                    is { } wrong ? $"the field '{wrong}' must be a string"
                : FindDataProblem() ?? (ChecksAttributeNames ? FindNameProblem() : null));

        JsonElement Attribute(string name) => one.TryGetProperty(name, out var value) ? value : default;

        string? FindDataProblem() => IsMissing(Attribute("data_base64")) ? null
            : !IsMissing(Attribute("data")) ? "it has both 'data' and 'data_base64'"
            : TextOf(Attribute("data_base64")) is { } text && System.Buffers.Text.Base64.IsValid(text) ? null
            : "the field 'data_base64' must be in Base64";

        string? FindNameProblem() => one.EnumerateObject().Select(static field => field.Name)
            .FirstOrDefault(static name =>
                name != "data_base64" && !name.All(static c => char.IsAsciiDigit(c) || char.IsAsciiLetterLower(c)))
            is { } invalid
            ? $"the name of the attribute '{TextInput.Excerpt(invalid, 60)}' must have only lower-case letters and digits"
            : null;
    }

    private QueueMessage ToMessage(JsonElement one, int index, GridSchema schema)
    {
        if (JsonMarshal.GetRawUtf8Value(one).Length > MaxEventBytes)
        {
            throw new QueueException(QueueError.TooLarge, $"Event {index + 1} exceeds the limit of {MaxEventBytes} bytes.");
        }

        try
        {
            var problem = one.ValueKind != JsonValueKind.Object ? "it is not a JSON object" : schema switch
            {
                GridSchema.EventGridSchema => FindGridProblem(one),
                GridSchema.CloudEvents => FindCloudProblem(one),
                _ => null,
            };
            var isGrid = schema == GridSchema.EventGridSchema;
            var body = problem is not null ? throw Invalid(problem) : isGrid ? Complete(one) : JsonMarshal.GetRawUtf8Value(one).ToArray();
            var properties = new MessageProperties
            {
                Type = $"{schema}",
                MessageId = Guid.NewGuid().ToString(),
                Headers = isGrid && DataVersionOf(one) is { Length: > 0 } version
                    ? FieldTable.Of((OutgoingEvent.DataVersion, version)) : null,
            };
            return new("", "", properties, body);
        }
        catch (InvalidOperationException)
        {
            throw Invalid("a name or a time is not valid Unicode");
        }

        QueueException Invalid(string problem) => QueueException.Invalid(
            $"Event {index + 1} is not valid in {OutgoingEvent.NameOf(schema)}: {problem}. No event of the request was accepted.");
    }

    /// <summary>Adds the fields that Azure fills in, and spells all names as the receiving SDKs need them.</summary>
    private byte[] Complete(JsonElement one) => Write(writer =>
    {
        foreach (var name in (ReadOnlySpan<string>)["id", "subject", "eventType"])
        {
            OutgoingEvent.Copy(writer, name, FieldOf(one, name));
        }

        writer.WriteString("eventTime", ReadTime(FieldOf(one, "eventTime")));
        if (FieldOf(one, "data") is { ValueKind: not JsonValueKind.Undefined } data)
        {
            OutgoingEvent.Copy(writer, "data", data);
        }
        else
        {
            writer.WriteNull("data");
        }

        writer.WriteString("dataVersion", DataVersionOf(one));
        writer.WriteString("metadataVersion", "1");
        writer.WriteString("topic", TextOf(FieldOf(one, "topic")) is { Length: > 0 } given ? given : Webhook.TopicIdOf(topic));
        foreach (var other in one.EnumerateObject()
            .Where(static field => !EnvelopeFields.Contains(field.Name, StringComparer.OrdinalIgnoreCase)))
        {
            OutgoingEvent.Copy(writer, other.Name, other.Value);
        }
    });
}
