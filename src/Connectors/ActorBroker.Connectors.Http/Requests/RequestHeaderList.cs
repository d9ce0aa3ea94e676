using ActorBroker.Connect;

namespace ActorBroker.Connectors.Http.Requests;

/// <summary>Configured HTTP headers, and the rules for forwarding a record's headers.</summary>
internal sealed class RequestHeaderList(string setting, string text, string separator)
{
    private static readonly HashSet<string> Framing = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Content-Length", "Expect", "Keep-Alive", "TE", "Trailer", "Transfer-Encoding", "Upgrade",
    };

    /// <summary>Prefixes of the headers with which a producer could change a request's identity, method or target.</summary>
    private static readonly string[] Privileged =
        ["Authorization", "Cookie", "Forwarded", "Proxy-", "X-Forwarded-", "X-HTTP-Method", "X-Method-", "X-Original-URL", "X-Rewrite-URL"];

    public (string Name, string Value)[] Entries { get; } = Array.ConvertAll(
        text.Split(separator, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
        entry => entry.Split(':', 2, StringSplitOptions.TrimEntries) is [var name, var value] && IsValid(name, value)
            ? (name, value)
            : throw new PluginSettingsException(
                setting, $"Expected name:value pairs separated by {separator}, without framing headers such as Content-Length."));

    public static bool IsValid(string name, string value) => name.Length > 0 && !Framing.Contains(name) && !value.Any(char.IsControl)
        && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || "!#$%&'*+-.^_`|~".Contains(letter));

    public static (string Name, string Value)[] Forwarded(ConnectRecord record) =>
    [
        .. from header in record.Headers
           let value = RecordTemplate.TextOf(header.Data.Value)
           where IsValid(header.Name, value) && !header.Name.Equals("Host", StringComparison.OrdinalIgnoreCase)
               && !Privileged.Any(prefix => header.Name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
           select (header.Name, value),
    ];

    /// <summary>Sets headers, replacing those of the same name.</summary>
    public static void Set(HttpRequestMessage request, params IEnumerable<(string Name, string Value)> headers)
    {
        foreach (var values in headers.GroupBy(static one => one.Name, static one => one.Value, StringComparer.OrdinalIgnoreCase))
        {
            // .NET keeps content headers apart, and each collection rejects the names of the other.
            System.Net.Http.Headers.HttpHeaders? target =
                request.Headers.TryAddWithoutValidation(values.Key, "") ? request.Headers : request.Content?.Headers;
            target?.Remove(values.Key);
            target?.TryAddWithoutValidation(values.Key, values);
        }
    }
}
