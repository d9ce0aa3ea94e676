using Microsoft.AspNetCore.Http;

namespace ActorBroker.Rest.Common;

/// <summary>The media types of the v2 API, such as <c>application/vnd.kafka.json.v2+json</c>.</summary>
internal static class MediaTypes
{
    public const string Json = "application/json";
    public const string V2 = "application/vnd.kafka.v2+json";

    private const string Prefix = "application/vnd.kafka.";
    private const string Suffix = ".v2+json";

    public static string Of(string format) => Prefix + format + Suffix;

    public static string ResponseTo(HttpRequest request) =>
        request.Headers.Accept.ToString().Contains(Prefix, StringComparison.OrdinalIgnoreCase) ? V2 : Json;

    /// <summary>Returns the first record format that a Content-Type or Accept header names, or null.</summary>
    public static string? FormatIn(ReadOnlySpan<char> header)
    {
        foreach (var range in header.SplitAny(",;"))
        {
            var type = header[range].Trim();

            // The version does not matter. Without a format, the JSON of a v1 or unversioned type would be decoded as base64.
            var rest = type.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) ? type[Prefix.Length..] : [];
            if (rest.IndexOfAny('.', '+') is > 0 and var end && rest[..end] is not ['v' or 'V', >= '0' and <= '9'])
            {
                return rest[..end].ToString();
            }
        }

        return null;
    }

    public static bool IsNdjson(string? header) =>
        header?.Split(';')[0].Trim().ToLowerInvariant()
            is "application/x-ndjson" or "application/ndjson" or "application/jsonl"
                or "application/jsonlines" or "application/x-jsonlines";
}
