using System.Globalization;

namespace ActorBroker.Monitoring;

/// <summary>The parts of an HTTP/1.x request head (RFC 9112) that the metrics listener uses.</summary>
/// <param name="KeepsAlive">Whether the connection stays open after the response.</param>
/// <param name="BodyLength">The number of bytes to skip before the next request.</param>
internal sealed record MonitoringRequest(string Method, string Path, bool KeepsAlive, long BodyLength)
{
    public static MonitoringRequest Malformed { get; } = new("", "", KeepsAlive: false, BodyLength: 0);

    /// <param name="lines">The request line and the header lines.</param>
    public static MonitoringRequest Parse(IReadOnlyList<string> lines)
    {
        var fields = lines.Skip(1).Select(static line => line.Split(':', 2)).ToList();
        if (lines[0].Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [var method, var target, var version]
            || !version.StartsWith("HTTP/1.", StringComparison.Ordinal)
            || fields.Exists(static field => field.Length < 2 || field[0].AsSpan().ContainsAny(' ', '\t')))
        {
            return Malformed;
        }

        var headers = fields
            .SelectMany(static field => field[1].Split(',').Select(value => (Name: field[0], Value: value.Trim())))
            .ToLookup(static header => header.Name, static header => header.Value.ToLowerInvariant(), StringComparer.OrdinalIgnoreCase);
        if (headers["Content-Length"].Distinct().DefaultIfEmpty("0").ToList() is not [var length]
            || !long.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out var bodyLength))
        {
            return Malformed;
        }

        // No endpoint reads a body. If its end is unknown, or the client may not send it, the connection cannot be reused.
        var keepsAlive = version != "HTTP/1.0" && !headers["Connection"].Contains("close")
            && !headers.Contains("Transfer-Encoding") && !headers.Contains("Expect");
        var path = !target.StartsWith('/') && Uri.TryCreate(target, UriKind.Absolute, out var absolute) ? absolute.AbsolutePath : target;
        return new MonitoringRequest(method, Uri.UnescapeDataString(path.Split('?')[0]), keepsAlive, bodyLength);
    }
}
