using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Http.Common;
using ActorBroker.Network.Outbound;

namespace ActorBroker.Connectors.Http.Requests;

/// <summary>Sends the HTTP sink's requests with their credentials.</summary>
internal sealed class HttpEndpointClient : IDisposable
{
    private const int MaxResponseChars = 64 << 10;
    private const int MinSecretChars = 8;

    private readonly HttpSinkOptions options;
    private readonly TimeProvider time;
    private readonly RequestFormatter formatter;
    private readonly RequestHeaderList tokenHeaders;
    private readonly Uri? tokenUrl;
    private readonly HttpSender sender;
    private AuthenticationHeaderValue? authorization;
    private DateTimeOffset renewAt;

    public HttpEndpointClient(HttpSinkOptions options, PluginContext context, RequestFormatter formatter)
    {
        (this.options, time, this.formatter) = (options, context.Time, formatter);
        Check(options);
        tokenHeaders = new("oauth2.client.headers", options.TokenHeaders, options.TokenHeaderSeparator);
        tokenUrl = options.AuthType == "OAUTH2" ? HttpSender.ParseUrl("oauth2.token.url", options.TokenUrl) : null;
        authorization = options.AuthType == "BASIC" ? HttpSender.Basic(options.User, options.Password) : null;
        var outbound = new OutboundHttp
        {
            Guard = CreateGuard(options, context),
            ConnectTimeout = options.ConnectTimeout,
            Tls = options.Tls.Load(context),
            Proxy = HttpSender.CreateProxy(
                "http.proxy.host", options.ProxyHost, options.ProxyPort, options.ProxyUser, options.ProxyPassword),
        };
        sender = new(outbound, options.RequestTimeout);
    }

    public static AddressGuard CreateGuard(HttpSinkOptions options, PluginContext context)
    {
        var guard = context.CreateAddressGuard();
        Add("connection.allow.cidr.ranges", options.AllowedRanges, allow: true);
        Add("connection.disallow.local.ips", options.DisallowLocal ? AddressGuard.LocalRanges : []);
        Add("connection.disallow.private.ips", options.DisallowPrivate ? AddressGuard.PrivateRanges : []);
        Add("connection.disallow.class.e.ips", options.DisallowClassE ? ["240.0.0.0/4"] : []);
        Add("connection.disallow.cidr.ranges", options.DisallowedRanges);
        return guard;

        void Add(string setting, IReadOnlyList<string> ranges, bool allow = false) => guard.Add(
            ranges.All(static range => IPNetwork.TryParse(range, out _))
                ? ranges
                : throw new PluginSettingsException(setting, "Expected address ranges, such as 10.1.0.0/16."),
            allow ? null : $"{setting} forbids it");
    }

    /// <summary>Sends a batch. If the server rejects the token, sends it once more with a new one.</summary>
    public async Task<HttpReply> SendAsync(List<RequestPart> batch, CancellationToken cancellationToken)
    {
        for (var isRepeat = false; ; isRepeat = true)
        {
            if (tokenUrl is not null && (isRepeat || time.GetUtcNow() >= renewAt))
            {
                await RenewTokenAsync(cancellationToken);
            }

            using var request = formatter.CreateRequest(batch);
            if (authorization is not null)
            {
                request.Headers.Authorization = authorization;
            }

            var reply = await sender.SendAsync(request, MaxResponseChars, cancellationToken);
            if (reply.Status != 401 || tokenUrl is null || isRepeat)
            {
                return reply with { Body = HideCredentials(reply.Body) };
            }
        }
    }

    public void Dispose() => sender.Dispose();

    private static void Check(HttpSinkOptions options)
    {
        (string Type, string Setting, string Value)[] credentials =
        [
            ("BASIC", "connection.user", options.User), ("OAUTH2", "oauth2.token.url", options.TokenUrl),
            ("OAUTH2", "oauth2.client.id", options.ClientId), ("OAUTH2", "oauth2.client.secret", options.ClientSecret),
        ];
        var errors = credentials.Where(one => one.Type == options.AuthType == (one.Value.Length == 0)).Select(static one =>
            new PluginSettingError(one.Setting, $"It is {(one.Value is "" ? "required" : "used only")} with auth.type={one.Type}."))
            .ToList();
        if (RecordTemplate.CheckUrl("http.api.url", options.Url).Scheme != "https" && options.RequiresTls)
        {
            errors.Add(new("http.api.url", "ssl.enabled=true requires an https:// URL."));
        }

        if (options.ProxyHost is not ""
            && options is not { DisallowLocal: false, DisallowPrivate: false, DisallowClassE: false, DisallowedRanges: [] })
        {
            errors.Add(new("http.proxy.host", "A proxy resolves host names, so connection.disallow.* cannot be enforced. Remove one."));
        }

        if (errors.Count > 0)
        {
            throw new PluginSettingsException(errors);
        }
    }

    /// <summary>Servers can echo a request, and responses go to logs and report topics.</summary>
    private string HideCredentials(string body) => formatter.Headers.Entries
        .Where(static header => header.Name.ToUpperInvariant() is not ("CONTENT-TYPE" or "ACCEPT"))
        .Select(static header => header.Value.Split(' ')[^1]).Append(authorization?.Parameter ?? "")
        .Where(static secret => secret.Length >= MinSecretChars)
        .Aggregate(body, static (text, secret) => text.Replace(secret, "[hidden]"));

    /// <summary>A failure here is not a record's fault, so it never skips one.</summary>
    private async Task RenewTokenAsync(CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, tokenUrl);
        var form = new Dictionary<string, string> { ["grant_type"] = "client_credentials", ["scope"] = options.Scope };
        if (options.ClientAuthMode == "header")
        {
            request.Headers.Authorization = HttpSender.Basic(options.ClientId, options.ClientSecret);
        }
        else
        {
            (form["client_id"], form["client_secret"]) = (options.ClientId, options.ClientSecret);
        }

        request.Content = new FormUrlEncodedContent(form.Where(static field => field.Value.Length > 0));
        RequestHeaderList.Set(request, tokenHeaders.Entries);
        var reply = await sender.SendAsync(request, MaxResponseChars, cancellationToken);
        var json = ParseObject(reply.Body);
        var token = $"{json?[options.TokenProperty]}";
        if (!reply.IsSuccess || token.Length == 0 || token.Any(char.IsControl))
        {
            var detail = reply.Status == 0 ? reply.Body : reply.IsSuccess ? "Check oauth2.token.property." : $"{json?["error"]}";
            throw new HttpRequestException($"Failed to get an OAuth token. {reply with { Body = detail }}");
        }

        authorization = new("Bearer", token);
        renewAt = int.TryParse($"{json!["expires_in"]}", out var seconds)
            ? time.GetUtcNow().AddSeconds(seconds * 0.9)
            : DateTimeOffset.MaxValue;
    }

    private static JsonObject? ParseObject(string text)
    {
        try
        {
            return JsonNode.Parse(text) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
