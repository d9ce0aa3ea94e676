using System.Globalization;
using System.Net;
using System.Text;

namespace ClientSimulation;

/// <summary>
/// An OAuth token endpoint on loopback, and the server side of OAUTHBEARER. The brokers' SASL sessions expire in real time, so
/// the simulated network authenticates clients for them. A token is its expiry in virtual milliseconds.
/// </summary>
internal sealed class TokenIssuer : IDisposable
{
    private const int LifetimeSeconds = 3600;

    private readonly HttpListener listener = new();
    private readonly Uri url = new($"http://127.0.0.1:{LoopbackPorts.Take()}/");
    private readonly VirtualClock clock;

    /// <param name="quotesLifetime">Whether <c>expires_in</c> is a JSON string, as some issuers send it.</param>
    public TokenIssuer(VirtualClock clock, bool quotesLifetime)
    {
        this.clock = clock;
        HttpClient.DefaultProxy = new WebProxy(); // Ignores a proxy in the environment.
        listener.Prefixes.Add(url.ToString());
        listener.Start();
        _ = ServeAsync(quotesLifetime ? $"\"{LifetimeSeconds}\"" : $"{LifetimeSeconds}");
    }

    public ClientSecurity SecurityOf(string clientId, EventLoop loop)
    {
        var endpoint = new OAuthTokenEndpoint(url, clientId, "secret");
        return new ClientSecurity { Sasl = new ClientSasl { Mechanism = "OAUTHBEARER", Token = GetTokenAsync } };

        async ValueTask<string> GetTokenAsync(CancellationToken cancellation)
        {
            var token = "";
            await loop.FreezeAsync(async () => token = await endpoint.GetTokenAsync(cancellation));
            return token;
        }
    }

    /// <summary>Returns the response to a SASL request; null for other requests.</summary>
    public IApiResponse? Authenticate(IApiRequest request)
    {
        if (request is not SaslAuthenticateRequest authenticate)
        {
            return request is SaslHandshakeRequest ? new SaslHandshakeResponse() : null;
        }

        var token = Encoding.UTF8.GetString(authenticate.AuthBytes.Span).Split("auth=Bearer ")[1].TrimEnd('\u0001');
        var leftMs = long.Parse(token, CultureInfo.InvariantCulture) - clock.NowMs;
        return leftMs > 0
            ? new SaslAuthenticateResponse { SessionLifetimeMs = leftMs }
            : new SaslAuthenticateResponse { ErrorCode = ErrorCode.SaslAuthenticationFailed, ErrorMessage = "The token has expired." };
    }

    public void Dispose() => listener.Close();

    private async Task ServeAsync(string lifetime)
    {
        while (listener.IsListening)
        {
            var context = await listener.GetContextAsync();
            await context.Request.InputStream.CopyToAsync(Stream.Null);
            var body = $$"""{"access_token":"{{clock.NowMs + (1000 * LifetimeSeconds)}}","expires_in":{{lifetime}}}""";
            context.Response.KeepAlive = false;
            context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: true);
        }
    }
}
