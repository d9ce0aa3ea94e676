using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Model;

namespace ActorBroker.Client.Serdes;

/// <summary>Sends JSON requests to a registry, with authentication, failover and retries.</summary>
internal sealed class RegistryHttpClient : IDisposable
{
    private const string MediaType = "application/vnd.schemaregistry.v1+json";
    private const int MaxResponseBytes = 64 << 20;

    private static readonly Backoff RetryBackoff = new(250, 8_000);

    private readonly SchemaRegistryClientOptions options;
    private readonly (Uri Url, HttpClient Client)[] nodes;
    private volatile int preferred;

    public RegistryHttpClient(SchemaRegistryClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.RequestTimeoutMs);
        ArgumentOutOfRangeException.ThrowIfNegative(options.MaxRetries);
        if (options is { UserName: not null, Token: not null } or { UserName: null, Password: not null })
        {
            throw new ArgumentException("Specify either a user name and password or a token for the schema registry.");
        }

        this.options = options;
        nodes = Array.ConvertAll(ParseUrls(options.Url), url => (url, CreateClient(url)));
    }

    public static Uri[] ParseUrls(string urls)
    {
        ArgumentNullException.ThrowIfNull(urls);
        return Array.ConvertAll(urls.Trim(',', ' ').Split(',', StringSplitOptions.TrimEntries), static text =>
            Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Query: "", Fragment: "" }
                ? url
                : throw new ArgumentException(
                    $"\"{text[(text.LastIndexOf('@') + 1)..]}\" is not a schema registry URL, such as http://localhost:8080/registry."));
    }

    /// <summary>Returns the path of a subject under a route, or the route itself for a null subject.</summary>
    public static string PathOf(string route, string? subject) => subject switch
    {
        null => route,
        "" or "." or ".." => throw new ArgumentException($"\"{subject}\" is not a valid subject."),
        _ => $"{route}/{Uri.EscapeDataString(subject)}",
    };

    public Task<T> GetAsync<T>(string path, CancellationToken cancellation) => SendAsync<T>(HttpMethod.Get, path, null, cancellation);

    /// <summary>Returns null if the registry reports that the resource does not exist.</summary>
    public async Task<T?> FindAsync<T>(string path, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await GetAsync<T>(path, cancellation).ConfigureAwait(false);
        }
        catch (SchemaRegistryException error) when (error.ErrorCode / 100 == 404)
        {
            return null;
        }
    }

    public async Task<T> SendAsync<T>(HttpMethod method, string path, object? body, CancellationToken cancellation)
    {
        var first = preferred;
        for (var attempt = 1; ; attempt++)
        {
            var index = (first + attempt - 1) % nodes.Length;
            try
            {
                var result = await SendOnceAsync<T>(index, method, path, body, cancellation).ConfigureAwait(false);
                preferred = index;
                return result;
            }
            catch (SchemaRegistryException error) when (error.IsRetriable && attempt / nodes.Length <= options.MaxRetries)
            {
                if (attempt % nodes.Length == 0)
                {
                    await Task.Delay(RetryBackoff.Delay(attempt / nodes.Length), cancellation).ConfigureAwait(false);
                }
            }
        }
    }

    public void Dispose() => Array.ForEach(nodes, static node => node.Client.Dispose());

    private static T Read<T>(string url, HttpStatusCode status, byte[] content)
    {
        try
        {
            if ((int)status < 300)
            {
                return JsonSerializer.Deserialize<T>(content, SchemaDto.Options) ?? throw new JsonException();
            }

            var error = JsonSerializer.Deserialize<JsonObject>(content);
            var code = (int?)error?["error_code"] ?? throw new JsonException();
            throw new SchemaRegistryException($"{error!["message"]} (error {code} from {url})") { StatusCode = status, ErrorCode = code };
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or FormatException)
        {
            var advice = (int)status switch
            {
                401 or 403 => "Check the credentials.",
                >= 500 => "Check that the registry is running.",
                _ => "Check the URL; on an ActorBroker console port, it ends with /registry.",
            };
            throw new SchemaRegistryException($"{url} did not respond as a schema registry (HTTP {(int)status}). {advice}", error)
            {
                StatusCode = status,
            };
        }
    }

    /// <summary>Wraps the callback's failures, which a serde would otherwise report as a bad record.</summary>
    private static async Task<string> GetTokenAsync(Func<CancellationToken, ValueTask<string>> token, CancellationToken cancellation)
    {
        try
        {
            return await token(cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            throw new SchemaRegistryException($"Failed to get a token for the schema registry: {error.Message}", error);
        }
    }

    private HttpClient CreateClient(Uri url)
    {
        var outbound = options.Outbound;
        if (options.Tls is { } tls)
        {
            outbound = outbound with { Tls = tls.ToOptions(url.IdnHost, new CertificateCheck(url.IdnHost, tls)) };
            outbound.Tls!.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            {
                var check = new CertificateCheck(url.IdnHost, tls); // A check remembers its rejection, so it cannot be shared.
                return check.Accepts(sender, certificate, chain, errors) ? true : throw new AuthenticationException(check.Refusal);
            };
        }

        var login = options.UserName is { } user ? $"{user}:{options.Password}" : Uri.UnescapeDataString(url.UserInfo);
        var client = outbound.CreateClient(TimeSpan.FromMilliseconds(options.RequestTimeoutMs), MaxResponseBytes);
        client.DefaultRequestHeaders.Accept.Add(new(MediaType));
        client.DefaultRequestHeaders.Authorization =
            login.Length == 0 ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        return client;
    }

    private async Task<T> SendOnceAsync<T>(int node, HttpMethod method, string path, object? body, CancellationToken cancellation)
    {
        var url = nodes[node].Url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');
        using var request = new HttpRequestMessage(method, $"{url}/{path}");
        if (body is not null)
        {
            request.Content = new StringContent(JsonSerializer.Serialize(body, SchemaDto.Options), new MediaTypeHeaderValue(MediaType));
        }

        if (options.Token is { } token)
        {
            request.Headers.Authorization = new("Bearer", await GetTokenAsync(token, cancellation).ConfigureAwait(false));
        }

        try
        {
            using var response = await nodes[node].Client.SendAsync(request, cancellation).ConfigureAwait(false);
            return Read<T>(url, response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException { InnerException: TimeoutException })
        {
            var reason = error is HttpRequestException ? error.GetBaseException().Message : $"no response in {options.RequestTimeoutMs} ms";
            throw new SchemaRegistryException($"Failed to reach the schema registry at {url}: {reason.TrimEnd('.')}.", error);
        }
    }
}
