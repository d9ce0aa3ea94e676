using System.Diagnostics;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Transforms;
using ActorBroker.Platform;

namespace ActorBroker.Connectors.Debezium.Outbox;

/// <summary>Copies the W3C trace context that is stored in a row to the headers, so that consumers continue its trace.</summary>
internal static class SpanContextHeaders
{
    private const string Parent = "traceparent";

    private static readonly string[] Names = [Parent, "tracestate", "baggage"];

    /// <summary>Adds nothing if the row has no valid context, as W3C Trace Context requires, or if the headers already have one.</summary>
    public static void Add(List<ConnectHeader> headers, ConnectStruct row, SpanContextOptions options)
    {
        if (row.Schema.IndexOf(options.SpanContextField) is not (>= 0 and var index) || row[index] is not string text
            || headers.Exists(static header => header.Name == Parent))
        {
            return;
        }

        var context = Parse(text, options.SpanContextFormat);
        if (ActivityContext.TryParse(context.GetValueOrDefault(Parent), null, out _))
        {
            headers.AddRange(Names.Where(context.ContainsKey).Select(name => new ConnectHeader(name, context[name])));
        }
    }

    private static Dictionary<string, string> Parse(string text, string format)
    {
        try
        {
            // .NET's Activity.Id is a traceparent without a name.
            return ActivityContext.TryParse(text, null, out _) ? new() { [Parent] = text }
                : format == "json" ? LastOfEach(ReadJson(text))
                : LastOfEach(PropertiesSyntax.Parse(text).Select(static line => (line.Name, line.Value)));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or FormatException)
        {
            return [];
        }
    }

    private static IEnumerable<(string Name, string Value)> ReadJson(string text) => JsonElement.Parse(text).EnumerateObject()
        .Where(static member => member.Value.ValueKind == JsonValueKind.String)
        .Select(static member => (member.Name, member.Value.GetString()!));

    private static Dictionary<string, string> LastOfEach(IEnumerable<(string Name, string Value)> members) =>
        members.GroupBy(static member => member.Name).ToDictionary(static group => group.Key, static group => group.Last().Value);
}

/// <summary>Copies the trace context of a changed row to the record's headers. It records no spans.</summary>
[Plugin("io.debezium.transforms.tracing.ActivateTracingSpan")]
internal sealed class SpanContextTransform : Transform<SpanContextOptions>
{
    public override ConnectRecord Apply(ConnectRecord record)
    {
        if (ChangeEnvelope.Of(record)?["after"] is not ConnectStruct row)
        {
            return record;
        }

        List<ConnectHeader> headers = [.. record.Headers];
        SpanContextHeaders.Add(headers, row, Options);
        return record with { Headers = headers };
    }
}
