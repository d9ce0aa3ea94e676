using System.CommandLine;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Registry;
using ActorBroker.Client;

namespace ActorBroker.Cli.Connectors;

/// <summary>Calls a Connect worker's REST API. Failures are <see cref="CommandException"/>s.</summary>
internal sealed class ConnectRestClient : IDisposable
{
    private const int MaxResponseBytes = 64 << 20;

    private readonly string url;
    private readonly HttpClient http;
    private readonly Func<CancellationToken, ValueTask<string>>? token;

    private ConnectRestClient(Uri address, ClientOptions cluster)
    {
        url = address.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');

        // The Kafka credentials go to no other host, and never cross a network unencrypted.
        var security = RegistryConnection.HostsOf(cluster).Contains(address.Host) ? cluster.Security : null;
        var sasl = address is { UserInfo: "" } and ({ IsLoopback: true } or { Scheme: "https" }) ? security?.Sasl : null;
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = !address.IsLoopback,
            ConnectTimeout = TimeSpan.FromSeconds(30),
        };
        if (security?.Tls is { } tls)
        {
            var check = new CertificateCheck(address.IdnHost, tls);
            handler.SslOptions = tls.ToOptions(address.IdnHost, check);
            handler.SslOptions.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
                check.Accepts(sender, certificate, chain, errors) ? true : throw new AuthenticationException(check.Refusal);
        }

        var login = sasl?.UserName is { } user ? $"{user}:{sasl.Password}" : Uri.UnescapeDataString(address.UserInfo);
        token = sasl?.Token;
        http = new HttpClient(handler) { MaxResponseContentBufferSize = MaxResponseBytes };
        http.DefaultRequestHeaders.Authorization = login is "" ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
    }

    public static Option<string?> UrlOption(string description) => new("--connect-url") { Description = description, HelpName = "url" };

    /// <summary>Connects to the given worker, or else to one on a bootstrap server that belongs to the same cluster.</summary>
    public static async Task<ConnectRestClient> OpenAsync(string? url, ClientOptions cluster, CancellationToken cancellation)
    {
        if (url is not null)
        {
            return Uri.TryCreate(url, UriKind.Absolute, out var address) && address is { Scheme: "http" or "https", Query: "" }
                ? new(address, cluster)
                : throw CommandException.Usage("--connect-url: expected a URL such as http://localhost:8080/connect.");
        }

        await using var admin = new KafkaAdmin(cluster);
        var (clusterId, reason) = ((await admin.DescribeClusterAsync(cancellation)).ClusterId, "");
        foreach (var host in RegistryConnection.HostsOf(cluster))
        {
            var client = new ConnectRestClient(new Uri($"http://{host}:8080/connect"), cluster);
            try
            {
                if ($"{(await client.GetAsync<JsonObject>("", cancellation))["kafka_cluster_id"]}" == clusterId)
                {
                    return client;
                }

                reason = $"{client.url} does not belong to the cluster at {cluster.BootstrapServers}.";
            }
            catch (CommandException error)
            {
                reason = error.Message;
            }

            client.Dispose();
        }

        throw new CommandException($"{reason} Use --connect-url to specify the worker's URL.");
    }

    public static string PathOf(string connector) => connector is "" or "." or ".."
        ? throw CommandException.Usage($"\"{connector}\" is not a valid connector name.")
        : $"connectors/{Uri.EscapeDataString(connector)}";

    public async Task<T> GetAsync<T>(string path, CancellationToken cancellation)
        where T : JsonNode => await SendAsync(HttpMethod.Get, path, null, cancellation) as T ?? throw NotAWorker(HttpStatusCode.OK);

    /// <summary>Returns null for an empty response.</summary>
    public async Task<JsonNode?> SendAsync(HttpMethod method, string path, JsonNode? body, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, $"{url}/{path}");
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), new MediaTypeHeaderValue("application/json"));
        request.Headers.Authorization = token is null ? null : new("Bearer", await token(cancellation));
        try
        {
            using var response = await http.SendAsync(request, cancellation);
            var json = Parse(await response.Content.ReadAsByteArrayAsync(cancellation), response.StatusCode);
            return response.IsSuccessStatusCode ? json
                : json is JsonObject error && error.ContainsKey("error_code") ? throw new CommandException($"{error["message"]}")
                : throw NotAWorker(response.StatusCode);
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException { InnerException: TimeoutException })
        {
            var reason = error is HttpRequestException ? error.GetBaseException().Message.TrimEnd('.') : "the request timed out";
            throw new CommandException($"failed to reach Connect at {url}: {reason}.");
        }
    }

    public void Dispose() => http.Dispose();

    private JsonNode? Parse(byte[] content, HttpStatusCode status)
    {
        if (status == HttpStatusCode.Unauthorized)
        {
            throw new CommandException($"authentication failed at {url}. The client's SASL credentials are sent only to a bootstrap "
                + "server's host, over HTTPS or loopback. For other workers, put USER:PASSWORD@ in --connect-url.");
        }

        try
        {
            return content is [] ? null : JsonNode.Parse(content);
        }
        catch (JsonException)
        {
            throw NotAWorker(status);
        }
    }

    private CommandException NotAWorker(HttpStatusCode status) =>
        new($"{url} did not respond as a Connect worker (HTTP {(int)status}). On a console port, the URL ends with /connect.");
}
