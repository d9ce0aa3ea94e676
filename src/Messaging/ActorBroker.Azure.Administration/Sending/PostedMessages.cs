using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Queues.Filters;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Azure.Administration.Sending;

/// <summary>Reads the message or the batch of a <c>POST /ENTITY/messages</c>.</summary>
internal static class PostedMessages
{
    private const string BatchType = "application/vnd.microsoft.servicebus.json";
    private const int MaxCount = 5000;

    /// <summary>The headers of HTTP itself and of proxies, which do not become properties.</summary>
    private static readonly HashSet<string> TransportHeaders = new(StringComparer.OrdinalIgnoreCase)
    {
        "Accept", "Authorization", "BrokerProperties", "Cache-Control", "Connection", "Cookie", "Date", "Expect", "Forwarded", "Host",
        "Keep-Alive", "Origin", "Pragma", "Referer", "TE", "Transfer-Encoding", "Upgrade", "User-Agent", "Via", "X-Real-IP",
        "ServiceBusAuthorization",
    };

    private static readonly string[] TransportPrefixes = ["Accept-", "Content-", "Proxy-", "Sec-", "X-Forwarded-", "x-ms-"];

    /// <exception cref="QueueException">The request is malformed.</exception>
    public static List<QueueMessage> Read(HttpRequest request, byte[] body)
    {
        if (request.ContentType?.StartsWith(BatchType, StringComparison.OrdinalIgnoreCase) == true)
        {
            return Parse(body, "The body") is { ValueKind: JsonValueKind.Array } batch && batch.GetArrayLength() is > 0 and <= MaxCount
                ? [.. batch.EnumerateArray().Select(ReadItem)]
                : throw QueueException.Invalid($"A batch must be a JSON array of 1 to {MaxCount} messages.");
        }

        var fields = from header in request.Headers
                     where !TransportHeaders.Contains(header.Key)
                         && !Array.Exists(TransportPrefixes, prefix => header.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
                     select KeyValuePair.Create(header.Key, ReadHeader(header.Value.ToString()));
        var message = Create(body, [.. fields]);
        message = request.ContentType is { } type ? BrokerProperties.Set(message, "ContentType", type) : message;
        return request.Headers["BrokerProperties"] is [{ Length: > 0 } json]
            ? [WithBrokerProperties(message, Parse(Encoding.UTF8.GetBytes(json), "The header BrokerProperties"))]
            : [message];
    }

    private static QueueMessage Create(byte[] body, KeyValuePair<string, object?>[] fields) =>
        new("", "", new() { Headers = fields is [] ? null : new(fields) }, body);

    private static QueueMessage ReadItem(JsonElement item)
    {
        var body = GridEvent.FieldOf(item, "Body");
        var message = Create(
            Encoding.UTF8.GetBytes(body.ValueKind == JsonValueKind.Undefined
                ? throw QueueException.Invalid("Each message of a batch must be an object with the field Body.")
                : TextOf(body)),
            [.. FieldsOf(GridEvent.FieldOf(item, "UserProperties"))
                .Select(static one => KeyValuePair.Create(one.Name, ValueOf(one.Value)))]);
        return WithBrokerProperties(message, GridEvent.FieldOf(item, "BrokerProperties"));
    }

    private static QueueMessage WithBrokerProperties(QueueMessage message, JsonElement properties) => FieldsOf(properties)
        .Where(static field => field.Value.ValueKind != JsonValueKind.Null)
        .Aggregate(message, static (all, field) => BrokerProperties.Set(all, field.Name, TextOf(field.Value)));

    private static List<(string Name, JsonElement Value)> FieldsOf(JsonElement value)
    {
        try
        {
            return value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null
                ? []
                : [.. value.EnumerateObject().Select(static field => (field.Name, field.Value))];
        }
        catch (InvalidOperationException)
        {
            throw QueueException.Invalid("BrokerProperties and UserProperties must be JSON objects, with names in valid Unicode.");
        }
    }

    private static string TextOf(JsonElement value) => value.ValueKind != JsonValueKind.String ? value.GetRawText()
        : GridEvent.TextOf(value) ?? throw QueueException.Invalid("A string is not valid Unicode.");

    private static object? ValueOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.True or JsonValueKind.False or JsonValueKind.Number => ReadHeader(value.GetRawText()),
        _ => TextOf(value),
    };

    /// <summary>Quotes make a value a string. Without them, it is a Boolean or a number if it can be.</summary>
    private static object? ReadHeader(string text) =>
        text is ['"', .. var quoted, '"'] ? quoted.Replace("\\\"", "\"", StringComparison.Ordinal)
        : bool.TryParse(text, out var flag) ? flag
        : long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole) ? whole
        : double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number
        : text;

    private static JsonElement Parse(ReadOnlySpan<byte> json, string subject)
    {
        try
        {
            return System.Text.Unicode.Utf8.IsValid(json)
                ? JsonElement.Parse(json.StartsWith(Encoding.UTF8.Preamble) ? json[Encoding.UTF8.Preamble.Length..] : json)
                : throw new JsonException("It is not encoded as UTF-8.");
        }
        catch (JsonException error)
        {
            throw QueueException.Invalid($"{subject} is not valid JSON: {error.Message}");
        }
    }
}
