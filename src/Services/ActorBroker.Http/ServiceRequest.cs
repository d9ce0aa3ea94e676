using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Http;

/// <summary>A request to a service. It is valid only until the route's handler completes.</summary>
internal abstract class ServiceRequest(HttpContext http, HttpOptions limits)
{
    public HttpContext Http => http;

    /// <summary>Gets a token that is canceled when the client disconnects.</summary>
    public CancellationToken Cancellation => http.RequestAborted;

    /// <summary>Gets the authenticated caller.</summary>
    /// <exception cref="InvalidOperationException">The route is open.</exception>
    public abstract Caller Caller { get; }

    /// <summary>Gets whether another node forwarded the request.</summary>
    public abstract bool IsForwarded { get; }

    /// <summary>Gets the scheme, host and prefix that the client used, without a trailing slash.</summary>
    public abstract string BaseUrl { get; }

    /// <summary>Gets the principal of the connection's client certificate, if that is sufficient to authenticate.</summary>
    public abstract string? CertificatePrincipal { get; }

    /// <summary>Sets <see cref="Caller"/>. The host calls this for every service except an <see cref="IBrowserService"/>.</summary>
    /// <exception cref="ServiceException">The credentials are missing or invalid.</exception>
    public abstract ValueTask<VerifiedCredential> AuthenticateAsync();

    /// <summary>Sets <see cref="Caller"/> for an open route that has verified credentials of its own kind.</summary>
    /// <exception cref="ServiceException">The node requires a client certificate too, and the client has none (401).</exception>
    public abstract void ActAs(VerifiedCredential verified);

    /// <summary>Creates a source that is canceled when the client disconnects, the service stops or the credential expires.</summary>
    public abstract CancellationTokenSource CreateStreamCancellation();

    /// <summary>Runs the request on another node as the same caller, and relays the response.</summary>
    /// <param name="body">The body, if the handler has already read it.</param>
    /// <exception cref="ServiceException">The node is unreachable, or the request was already forwarded (503).</exception>
    public abstract Task ForwardAsync(int nodeId, byte[]? body = null);

    /// <summary>Applies the console's read-only mode and masks, for a route whose effect depends on its body.</summary>
    /// <param name="action">The subject of the error message, such as "This statement".</param>
    /// <exception cref="ServiceException">The request came through the console's port, which does not allow the action (403).</exception>
    public abstract void ApplyConsoleRestrictions(string action, bool changes, bool returnsRecords);

    /// <summary>Returns the masks that the response's records need, or null if none apply on the request's port.</summary>
    /// <exception cref="ServiceException">Masks apply, but the console is not running (403).</exception>
    public abstract ValueTask<IRecordMasks?> FindConsoleMasksAsync();

    /// <summary>Returns a decoded route value.</summary>
    public string Route(string name) => Uri.UnescapeDataString((string)http.Request.RouteValues[name]!);

    /// <summary>Reads the whole body.</summary>
    /// <exception cref="ServiceException">The body exceeds a limit.</exception>
    public async ValueTask<byte[]> ReadBodyAsync()
    {
        if (http.Request.ContentLength is { } length)
        {
            ReserveBody(length);
            var body = GC.AllocateUninitializedArray<byte>((int)length);
            await http.Request.Body.ReadExactlyAsync(body).ConfigureAwait(false);
            return body;
        }

        var chunks = new ArrayBufferWriter<byte>();
        while (await http.Request.Body.ReadAsync(chunks.GetMemory(4096)).ConfigureAwait(false) is > 0 and var count)
        {
            chunks.Advance(count);
            ReserveBody(chunks.WrittenCount);
        }

        return chunks.WrittenSpan.ToArray();
    }

    /// <exception cref="JsonException">The body is not a valid <typeparamref name="T"/>.</exception>
    public async ValueTask<T> ReadJsonAsync<T>(JsonTypeInfo<T> type)
    {
        ReadOnlySpan<byte> json = await ReadBodyAsync().ConfigureAwait(false);
        if (json is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
        {
            throw new JsonException("The body is encoded as UTF-16. Save it as UTF-8.");
        }

        json = json.StartsWith(Encoding.UTF8.Preamble) ? json[Encoding.UTF8.Preamble.Length..] : json;
        CheckJsonDepth(json);
        return JsonSerializer.Deserialize(json, type) ?? throw new JsonException("The body must not be null.");
    }

    /// <exception cref="ServiceException">The JSON is nested too deeply (413).</exception>
    /// <exception cref="JsonException">The JSON is malformed.</exception>
    public void CheckJsonDepth(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = limits.MaxJsonDepth + 1, AllowMultipleValues = true });
        while (reader.Read())
        {
            if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray && reader.CurrentDepth >= limits.MaxJsonDepth)
            {
                throw new ServiceException(
                    413, "JSON_TOO_DEEP", $"The JSON is nested more than {limits.MaxJsonDepth} levels deep (http.max-json-depth).");
            }
        }
    }

    /// <summary>Rejects a body that is not declared as JSON. A page on another site cannot declare that without a preflight.</summary>
    /// <exception cref="ServiceException">The content type is missing or different (415).</exception>
    public void RequireJsonContentType()
    {
        var type = http.Request.ContentType.AsSpan();
        type = (type.IndexOf(';') is >= 0 and var end ? type[..end] : type).Trim();
        var isJson = type.Equals("application/json", StringComparison.OrdinalIgnoreCase)
            || type.EndsWith("+json", StringComparison.OrdinalIgnoreCase);
        if (!isJson && http.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody)
        {
            throw new ServiceException(
                415, "UNSUPPORTED_MEDIA_TYPE", "The body must be JSON. Send the header Content-Type: application/json.");
        }
    }

    public Task WriteJsonAsync<T>(T value, JsonTypeInfo<T> type, string contentType = "application/json; charset=utf-8")
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, type);
        http.Response.ContentType = contentType;
        http.Response.ContentLength = json.Length;
        return http.Response.Body.WriteAsync(json).AsTask();
    }

    /// <summary>Gets the caller's lease, which ends with the request.</summary>
    public abstract MemoryLease Memory { get; }

    /// <summary>Counts the body's size so far against the limits, until the request ends.</summary>
    /// <exception cref="ServiceException">A limit is exceeded.</exception>
    public abstract void ReserveBody(long totalBytes);
}
