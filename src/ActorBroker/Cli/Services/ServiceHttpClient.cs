using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.Cli.Services;

/// <summary>Calls a node's HTTP service with the command's TLS settings and credentials.</summary>
internal sealed class ServiceHttpClient : IDisposable
{
    private const int MaxResponseBytes = 64 << 20;

    private readonly HttpClient http;
    private readonly Func<CancellationToken, ValueTask<string>>? token;

    public ServiceHttpClient(Uri address, ClientOptions cluster, int connectTimeoutSeconds = 30)
        : this(address, ServiceAccess.Inherit(address, cluster), connectTimeoutSeconds)
    {
    }

    public ServiceHttpClient(Uri address, ServiceAccess access, int connectTimeoutSeconds = 30)
    {
        Url = address.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = !address.IsLoopback,
            ConnectTimeout = TimeSpan.FromSeconds(connectTimeoutSeconds),
        };
        if (access.Tls is { } tls)
        {
            var check = new CertificateCheck(address.IdnHost, tls);
            handler.SslOptions = tls.ToOptions(address.IdnHost, check);
            handler.SslOptions.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
                check.Accepts(sender, certificate, chain, errors) ? true : throw new AuthenticationException(check.Refusal);
        }

        var login = access.UserName is { } user ? $"{user}:{access.Password}" : Uri.UnescapeDataString(address.UserInfo);
        token = access.Token;
        http = new HttpClient(handler) { MaxResponseContentBufferSize = MaxResponseBytes };
        http.DefaultRequestHeaders.Authorization = login is "" ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
    }

    /// <summary>Gets the base URL, without credentials.</summary>
    public string Url { get; }

    /// <summary>Gets the time to wait for a response. The default is 100 seconds.</summary>
    public TimeSpan Timeout { get => http.Timeout; init => http.Timeout = value; }

    /// <summary>Adds a header to all later requests.</summary>
    public void AddHeader(string name, string value) => http.DefaultRequestHeaders.Add(name, value);

    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, JsonNode? body, HttpCompletionOption completion, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, $"{Url}/{path}");
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), new MediaTypeHeaderValue("application/json"));
        request.Headers.Authorization = token is null ? null : new("Bearer", await token(cancellation));
        return await http.SendAsync(request, completion, cancellation);
    }

    public void Dispose() => http.Dispose();
}
