using System.Net;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Writing;
using ActorBroker.Network.Outbound;

namespace ActorBroker.Connectors.Storage.Hdfs;

/// <summary>Calls WebHDFS on whichever name node is active, and follows its redirects to data nodes.</summary>
internal sealed class WebHdfsClient(Uri[] nameNodes, HdfsSinkOptions options, OutboundHttp outbound) : IDisposable
{
    private readonly HttpClient http = outbound.CreateClient(options.RequestTimeout, IStagingStore.MaxResponseBytes);
    private readonly string user = Uri.EscapeDataString(options.User ?? Environment.UserName);
    private int active;

    /// <summary>Returns the absolute path for a URL's path or query. An unescaped + in a query would become a space.</summary>
    public string Escape(string path) =>
        $"{nameNodes[0].AbsolutePath.TrimEnd('/')}/{string.Join('/', path.Split('/').Select(Uri.EscapeDataString))}";

    /// <returns>The response, or null if the path does not exist.</returns>
    public async Task<JsonNode?> CallAsync(HttpMethod method, string path, string operation, CancellationToken cancellationToken)
    {
        try
        {
            return JsonNode.Parse(await TransferAsync(method, path, operation, default, cancellationToken));
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    /// <param name="content">What to send to the data node, or the default for nothing.</param>
    public async Task<byte[]> TransferAsync(
        HttpMethod method, string path, string operation, ArraySegment<byte> content, CancellationToken cancellationToken)
    {
        var name = operation.Split('&')[0];
        var (body, dataNode) = await AskNameNodeAsync(method, $"{Escape(path)}?op={operation}&user.name={user}", name, cancellationToken);
        try
        {
            return dataNode is null ? body : (await SendAsync(method, dataNode, content, name, cancellationToken)) switch
            {
                (var result, null) => result,
                _ => throw new IOException($"WebHDFS {name} was redirected twice. Set hdfs.url to the name node itself."),
            };
        }
        catch (RetriableConnectException error) when (method == HttpMethod.Post)
        {
            throw new IOException($"An append may be incomplete, so the task must restart. {error.Message}", error);
        }
    }

    public void Dispose() => http.Dispose();

    private static (string? Exception, string? Message) ParseError(byte[] body)
    {
        try
        {
            var error = JsonNode.Parse(body)?["RemoteException"];
            return ((string?)error?["exception"], ((string?)error?["message"])?.Split('\n')[0]);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return default;
        }
    }

    private async Task<(byte[] Body, Uri? Redirect)> AskNameNodeAsync(
        HttpMethod method, string target, string operation, CancellationToken cancellationToken)
    {
        for (var (node, attempt) = (active, 1); ; attempt++)
        {
            try
            {
                return await SendAsync(method, new Uri(nameNodes[node], "/webhdfs/v1" + target), default, operation, cancellationToken);
            }
            catch (RetriableConnectException) when (attempt < nameNodes.Length)
            {
                active = node = (node + 1) % nameNodes.Length;
            }
        }
    }

    private async Task<(byte[] Body, Uri? Redirect)> SendAsync(
        HttpMethod method, Uri url, ArraySegment<byte> content, string operation, CancellationToken cancellationToken)
    {
        var failure = $"WebHDFS {operation} failed on {url.Authority}";
        using var request = new HttpRequestMessage(method, url);
        request.Content = content.Array is null
            ? null
            : new ReadOnlyMemoryContent(content) { Headers = { ContentType = new("application/octet-stream") } };
        try
        {
            using var response = await http.SendAsync(request, cancellationToken);
            var body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            if (response is { StatusCode: HttpStatusCode.TemporaryRedirect, Headers.Location: { IsAbsoluteUri: true } location })
            {
                return location.Scheme == url.Scheme ? (body, location) : throw new IOException($"{failure}: the redirect changes scheme.");
            }

            return response.IsSuccessStatusCode ? (body, null) : throw ToException(failure, response.StatusCode, body);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested
            && error is HttpRequestException { InnerException: not (AuthenticationException or UnauthorizedAccessException) }
                or TaskCanceledException)
        {
            throw new RetriableConnectException($"{failure}: {error.Message}", error) { RetryAfter = options.RetryBackoff };
        }
    }

    private Exception ToException(string failure, HttpStatusCode status, byte[] body)
    {
        var (exception, reason) = ParseError(body);
        var message = $"{failure} with status {(int)status}: {reason ?? "Check that it is a WebHDFS port with simple authentication."}";
        return (exception, status) switch
        {
            ("FileNotFoundException", _) => new FileNotFoundException(message),

            // These are 403, like a missing permission.
            ("StandbyException" or "RetriableException" or "SafeModeException", _) or (_, >= HttpStatusCode.InternalServerError) =>
                new RetriableConnectException(message) { RetryAfter = options.RetryBackoff },
            _ => new IOException(message),
        };
    }
}
