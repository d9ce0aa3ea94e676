using System.Net;
using System.Net.Http.Headers;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Network.Outbound;

namespace ActorBroker.Connectors.Http.Common;

/// <summary>A response. If none arrived, the status is 0 and the body is the reason.</summary>
/// <param name="Server">The scheme, host and port. Paths and queries can contain secrets.</param>
internal sealed record HttpReply(string Server, int Status, string Body, TimeSpan? RetryAfter = null)
{
    private const int MaxQuotedChars = 500;

    public bool IsSuccess => Status is >= 200 and < 300;

    public bool IsTransient => Status is 0 or 408 or 429 or >= 500;

    /// <summary>Gets whether the request may have been sent although no response arrived.</summary>
    public bool IsUncertain { get; init; }

    public override string ToString() => Status switch
    {
        0 => $"Failed to reach {Server}: {Body}",
        >= 300 and < 400 => $"{Server} returned HTTP {Status}. Redirects are not followed: configure the final URL.",
        401 or 407 => $"{Server} returned HTTP {Status}. Check the credentials.",
        _ => $"{Server} returned HTTP {Status}. {Body[..Math.Min(Body.Length, MaxQuotedChars)].ReplaceLineEndings(" ")}".TrimEnd(),
    };
}

/// <summary>Sends requests with bounded time and memory.</summary>
internal sealed class HttpSender(OutboundHttp outbound, TimeSpan timeout) : IDisposable
{
    private readonly HttpClient client = outbound.CreateClient(Timeout.InfiniteTimeSpan);

    public static Uri ParseUrl(string setting, string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Fragment: "" }
            ? url
            : throw new PluginSettingsException(setting, "Expected an http:// or https:// URL without a user name, password or fragment.");

    public static AuthenticationHeaderValue Basic(string user, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    public static WebProxy? CreateProxy(string setting, string host, int port, string user, string password)
    {
        if (host.Length == 0)
        {
            return user.Length + password.Length == 0
                ? null
                : throw new PluginSettingsException(setting, "Set the proxy's host, or remove its credentials.");
        }

        return Uri.CheckHostName(host) == UriHostNameType.Unknown || port == 0
            ? throw new PluginSettingsException(setting, "Expected a host name or an IP address, with the port in its separate setting.")
            : new(new UriBuilder("http", host, port).Uri) { Credentials = user.Length > 0 ? new NetworkCredential(user, password) : null };
    }

    /// <param name="maxChars">Where the response body is truncated.</param>
    /// <exception cref="UnauthorizedAccessException">The address is forbidden.</exception>
    public async Task<HttpReply> SendAsync(HttpRequestMessage request, int maxChars, CancellationToken cancellationToken)
    {
        var server = request.RequestUri!.GetLeftPart(UriPartial.Authority);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline.Token);
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(deadline.Token));
            var (body, chunk) = (new StringBuilder(), new char[1024]);
            while (body.Length < maxChars && await reader.ReadAsync(chunk, deadline.Token) is > 0 and var count)
            {
                body.Append(chunk, 0, Math.Min(count, maxChars - body.Length));
            }

            var headers = response.Headers;
            var retryAfter = headers.RetryAfter?.Delta ?? headers.RetryAfter?.Date - (headers.Date ?? DateTimeOffset.UtcNow);
            return new(server, (int)response.StatusCode, body.ToString(), retryAfter);
        }
        catch (HttpRequestException error) when (error.InnerException is UnauthorizedAccessException forbidden)
        {
            throw forbidden;
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new(server, 0, deadline.IsCancellationRequested
                ? $"no response in {timeout.TotalMilliseconds} ms."
                : error.GetBaseException().Message.TrimEnd('.') + ".")
            {
                // Any other cancellation is the connect timeout.
                IsUncertain = deadline.IsCancellationRequested || error is not (OperationCanceledException or HttpRequestException
                {
                    HttpRequestError: HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError
                        or HttpRequestError.SecureConnectionError or HttpRequestError.ProxyTunnelError,
                }),
            };
        }
    }

    public void Dispose() => client.Dispose();
}
