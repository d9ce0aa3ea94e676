using System.Buffers;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connectors.Http.Requests;

/// <summary>A record as part of a request. A null body is a deletion.</summary>
internal sealed record RequestPart(SinkRecord Source, string Url, string BatchKey, (string Name, string Value)[] Headers, byte[]? Body)
{
    public bool CanJoin(RequestPart other) => Body is not null && other.Body is not null && Url == other.Url && BatchKey == other.BatchKey
        && Headers.AsSpan().SequenceEqual(other.Headers);
}

/// <summary>Converts records to HTTP requests.</summary>
internal sealed class RequestFormatter
{
    private readonly HttpSinkOptions options;
    private readonly ConnectJsonWriter? json;
    private readonly (JavaRegex Pattern, string Replacement)[] replacements;
    private readonly UnavailableValue placeholder;
    private readonly string prefix;
    private readonly string separator;
    private readonly string suffix;

    public RequestFormatter(HttpSinkOptions options, PluginContext context)
    {
        this.options = options;
        json = options.BodyFormat == "json" ? new() { NumericDecimals = true } : null;
        replacements = ParseReplacements(options);
        placeholder = new(options.Placeholder);
        var isArray = json is not null && options.JsonAsArray;
        prefix = Untrimmed("batch.prefix", options.BatchPrefix) + (isArray ? "[" : "");
        separator = Untrimmed("batch.separator", options.BatchSeparator);
        suffix = (isArray ? "]" : "") + Untrimmed("batch.suffix", options.BatchSuffix);
        Headers = new("headers", options.Headers, options.HeaderSeparator);
        if (isArray && options.BatchSeparator != ",")
        {
            throw new PluginSettingsException("batch.separator", "A JSON array needs commas. Set batch.json.as.array=false.");
        }

        if (options.IdempotencyHeader.Length > 0 && !RequestHeaderList.IsValid(options.IdempotencyHeader, ""))
        {
            throw new PluginSettingsException("idempotency.header", "Expected a header name, such as Idempotency-Key.");
        }

        // Binding trims values, but a newline is a common separator.
        string Untrimmed(string setting, string bound) => context.ConnectorSettings.GetValueOrDefault(setting) ?? bound;
    }

    public RequestHeaderList Headers { get; }

    /// <exception cref="ConnectDataException">The record cannot be sent.</exception>
    public RequestPart Format(SinkRecord source) => new(
        source, RecordTemplate.ExpandUrl(options.Url, source.Record), RecordTemplate.Expand(options.BatchKey, source.Record),
        RequestHeaderList.Forwarded(source.Record), source.Record.Value.Value is null ? null : BodyOf(source.Record));

    public HttpRequestMessage CreateRequest(List<RequestPart> batch)
    {
        var request = new HttpRequestMessage(batch[0].Body is null ? HttpMethod.Delete : HttpMethod.Parse(options.Method), batch[0].Url);
        if (batch[0].Body is not null)
        {
            var body = new ArrayBufferWriter<byte>();
            foreach (var (index, part) in batch.Index())
            {
                Encoding.UTF8.GetBytes(index == 0 ? prefix : separator, body);
                body.Write(part.Body);
            }

            Encoding.UTF8.GetBytes(suffix, body);
            request.Content = new ReadOnlyMemoryContent(body.WrittenMemory);
            request.Content.Headers.ContentType = json is null ? new("text/plain", "utf-8") : new("application/json");
        }

        request.Headers.UserAgent.ParseAdd("ActorBroker-Connect");
        RequestHeaderList.Set(request, batch[0].Headers);
        RequestHeaderList.Set(request, Headers.Entries);
        if (options.IdempotencyHeader.Length > 0)
        {
            var ranges = batch.GroupBy(static part => part.Source.Origin, static part => part.Source.Offset).Select(static offsets =>
                $"{offsets.Key.Topic}+{offsets.Key.Partition}+{offsets.First()}{(offsets.Count() > 1 ? $"-{offsets.Last()}" : "")}");
            RequestHeaderList.Set(request, (options.IdempotencyHeader, string.Join(';', ranges)));
        }

        return request;
    }

    private static (JavaRegex, string)[] ParseReplacements(HttpSinkOptions options)
    {
        if (options is { Patterns: "", Replacements: "" })
        {
            return [];
        }

        var patterns = options.Patterns.Split(options.RegexSeparator, StringSplitOptions.RemoveEmptyEntries);
        var replacements = options.Replacements.Split(options.RegexSeparator);
        return patterns.Length == replacements.Length
            ? [.. patterns.Select(static pattern => JavaRegex.FromSetting("regex.patterns", pattern)).Zip(replacements)]
            : throw new PluginSettingsException("regex.replacements", "Expected one replacement for each entry of regex.patterns.");
    }

    /// <summary>POST passes on an event as it is. The other methods would store the placeholder instead of the value.</summary>
    private ConnectData WithoutPlaceholders(ConnectData value) =>
        options.Method == "POST" || placeholder.FindField(value.Value) is not { } field ? value
        : options.Method == "PATCH" ? placeholder.RemoveFrom(value)
        : throw new ConnectDataException($"The source did not send the field '{field}', and PUT would overwrite it with a placeholder. "
            + $"Set REPLICA IDENTITY FULL on the source table, request.method=PATCH, or an empty {UnavailableValue.Setting}.");

    private byte[] BodyOf(ConnectRecord record)
    {
        var value = WithoutPlaceholders(record.Value);
        var body = json?.Payload(value).ToArray() ?? value.Value as byte[] ?? Encoding.UTF8.GetBytes(JavaText.Of(value.Value));
        foreach (var (pattern, template) in replacements)
        {
            var replacement = template.Replace("${topic}", Literal(record.Topic)).Replace("${key}", Literal(record.Key.Value));
            body = Encoding.UTF8.GetBytes(pattern.ReplaceAll(Encoding.UTF8.GetString(body), replacement));
        }

        return body;

        static string Literal(object? value) => RecordTemplate.TextOf(value).Replace(@"\", @"\\").Replace("$", @"\$");
    }
}
