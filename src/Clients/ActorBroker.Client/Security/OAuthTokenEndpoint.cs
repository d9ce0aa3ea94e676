using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>
/// Obtains OAUTHBEARER tokens with the client credentials grant (RFC 6749, section 4.4), and caches each token for
/// three quarters of its lifetime.
/// </summary>
/// <param name="scope">The scope to request; null for the server's default.</param>
public sealed class OAuthTokenEndpoint(Uri url, string clientId, string clientSecret, string? scope = null)
{
    private const int TimeoutMs = 10_000;
    private const int MaxAnswerBytes = 1024 * 1024;

    private static readonly Lazy<HttpClient> Http = new(static () => CreateClient(null));

    private readonly Lock gate = new();
    private Task<(string Token, long UseUntil)>? last;

    /// <summary>Gets the certificates that an https endpoint must chain to; null for the OS trust store.</summary>
    internal CertificateStore? TrustStore { get; init; }

    /// <summary>Returns a valid token, and requests a new token if necessary.</summary>
    /// <exception cref="KafkaException">
    /// The token request failed. Rejected credentials cause a <see cref="KafkaAuthenticationException"/>.
    /// </exception>
    public async ValueTask<string> GetTokenAsync(CancellationToken cancellation = default)
    {
        Task<(string Token, long UseUntil)> current;
        lock (gate)
        {
            // All connections share one question.
            if (last is null || last.IsFaulted || last.IsCanceled || (last.IsCompletedSuccessfully && Environment.TickCount64 >= last.Result.UseUntil))
            {
                last = AskAsync();
            }

            current = last;
        }

        return (await current.WaitAsync(cancellation).ConfigureAwait(false)).Token;
    }

    private static HttpClient CreateClient(CertificateStore? trusted) =>
        new(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = trusted is null ? null : ClientTls.Policy(trusted) } })
        {
            Timeout = TimeSpan.FromMilliseconds(TimeoutMs),
            MaxResponseContentBufferSize = MaxAnswerBytes,
        };

    private async Task<(string Token, long UseUntil)> AskAsync()
    {
        using var dedicated = TrustStore is null ? null : CreateClient(TrustStore);
        using var request = new HttpRequestMessage(HttpMethod.Post, url);
        request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{clientId}:{clientSecret}")));
        request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
        request.Content = new FormUrlEncodedContent(
            scope is null ? [new("grant_type", "client_credentials")] : [new("grant_type", "client_credentials"), new KeyValuePair<string, string>("scope", scope)]);
        try
        {
            using var response = await (dedicated ?? Http.Value).SendAsync(request).ConfigureAwait(false);
            if (!response.IsSuccessStatusCode)
            {
                var refusal = $"{url} did not issue a token to client {clientId}: {(int)response.StatusCode} {response.ReasonPhrase}";
                throw response.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden or HttpStatusCode.NotFound
                    ? new KafkaAuthenticationException(refusal)
                    : new KafkaException(ErrorCode.NetworkException, refusal);
            }

            return Read(await response.Content.ReadAsByteArrayAsync().ConfigureAwait(false));
        }
        catch (Exception problem) when (problem is HttpRequestException or OperationCanceledException)
        {
            throw new KafkaException(ErrorCode.NetworkException,
                $"{url} did not issue a token to client {clientId}: "
                + $"{(problem is HttpRequestException ? problem.Message : "the request timed out")}", problem);
        }
    }

    /// <summary>Returns <c>expires_in</c>, which some issuers send as a string, or 0 if it is missing or unusable.</summary>
    private static double ReadLifetimeSeconds(JsonElement response) =>
        response.TryGetProperty("expires_in", out var value)
        && double.TryParse(value.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds)
        && double.IsFinite(seconds) ? seconds : 0;

    private (string Token, long UseUntil) Read(byte[] answer)
    {
        try
        {
            using var body = new MemoryStream(answer); // Only the stream overload skips a byte order mark.
            using var json = JsonDocument.Parse(body);
            var lifetimeMs = 1000 * ReadLifetimeSeconds(json.RootElement);
            return json.RootElement.GetProperty("access_token").GetString()?.Trim() is { Length: > 0 } token
                ? (token, Environment.TickCount64 + (long)(0.75 * Math.Clamp(lifetimeMs, 0, int.MaxValue)))
                : throw new JsonException();
        }
        catch (Exception problem) when (problem is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            // The answer itself may have a secret.
            throw new KafkaAuthenticationException($"{url} returned an invalid token response to client {clientId}");
        }
    }
}
