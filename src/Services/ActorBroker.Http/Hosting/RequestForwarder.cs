using System.Collections.Frozen;
using System.Globalization;
using System.Net;
using System.Text;
using ActorBroker.Model.Access;
using ActorBroker.Model.Services;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Http.Hosting;

/// <summary>Relays requests to other nodes over the cluster's channels. Only a channel may carry the caller in headers.</summary>
internal sealed class RequestForwarder(IServiceNode node) : IDisposable
{
    private const string PrincipalHeader = "ActorBroker-Forwarded-Principal";
    private const string GroupsHeader = "ActorBroker-Forwarded-Groups";
    private const string AddressHeader = "ActorBroker-Forwarded-Address";
    private const string BaseUrlHeader = "ActorBroker-Forwarded-Base";
    private const string ListenerHeader = "ActorBroker-Forwarded-Listener";
    private const string ClientHeader = "ActorBroker-Forwarded-Client";
    private const string HostPrefix = "node-";

    private static readonly FrozenSet<string> NotRelayed = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, PrincipalHeader, GroupsHeader, AddressHeader, BaseUrlHeader, ListenerHeader, ClientHeader,
        "Authorization", "Connection",
        "Content-Length", "Cookie", "Expect", "Host", "Keep-Alive", "TE", "Trailer", "Transfer-Encoding", "Upgrade");

    private readonly HttpMessageInvoker client = new(new SocketsHttpHandler
    {
        ConnectCallback = (context, cancellation) => node.Gateway!.OpenChannelAsync(
            int.Parse(context.DnsEndPoint.Host.AsSpan(HostPrefix.Length), CultureInfo.InvariantCulture), cancellation),
        ConnectTimeout = TimeSpan.FromSeconds(5),
        PooledConnectionIdleTimeout = TimeSpan.FromMilliseconds(node.Options.Http.IdleTimeoutMs / 2),
        RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8,
        MaxResponseDrainSize = 0,
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
    });

    public static (string Principal, PrincipalGroups Groups, IPAddress Address) CallerOf(HttpRequest forwarded) =>
        (Uri.UnescapeDataString(forwarded.Headers[PrincipalHeader].ToString()),
            PrincipalGroups.Parse(Encoding.UTF8.GetString(Convert.FromBase64String(forwarded.Headers[GroupsHeader].ToString()))),
            IPAddress.Parse(forwarded.Headers[AddressHeader].ToString()));

    /// <summary>Returns null for a node's own call, and for a request that an earlier release has forwarded.</summary>
    public static CallerOrigin? OriginOf(HttpRequest forwarded) => (string?)forwarded.Headers[ListenerHeader] is { } listener
        ? new("HTTP", listener, (string?)forwarded.Headers[ClientHeader] is { Length: > 0 } id ? Uri.UnescapeDataString(id) : null)
        : null;

    public static string BaseUrlOf(HttpRequest forwarded) => forwarded.Headers[BaseUrlHeader].ToString();

    public static ServiceException Unreachable(int nodeId, string reason) =>
        new(503, "NODE_UNAVAILABLE", $"Failed to forward the request to node {nodeId}: {reason.TrimEnd('.')}.", "Retry the request.");

    public async Task ForwardAsync(ServiceRequest request, string prefix, int nodeId, byte[] body)
    {
        using var ended = request.CreateStreamCancellation();

        // A node that loses power closes no connection, but the controller fences it.
        using var fenced = new PolledCancellation(() => node.IsLive(nodeId), node.Time, ended.Token, CancellationToken.None);
        using var message = CreateMessage(request, prefix, nodeId, body);
        try
        {
            using var reply = await client.SendAsync(message, fenced.Token).ConfigureAwait(false);
            var response = request.Http.Response;
            response.StatusCode = (int)reply.StatusCode;
            foreach (var (name, values) in reply.Headers.NonValidated.Concat(reply.Content.Headers.NonValidated))
            {
                if (name == "Content-Length" || !NotRelayed.Contains(name))
                {
                    response.Headers[name] = values.ToArray();
                }
            }

            if (reply.Headers.TransferEncodingChunked == true)
            {
                await response.Body.FlushAsync(fenced.Token).ConfigureAwait(false);
            }

            await reply.Content.CopyToAsync(response.Body, fenced.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException
            && !ended.IsCancellationRequested)
        {
            throw Unreachable(nodeId, error is OperationCanceledException ? "it is unresponsive" : error.GetBaseException().Message);
        }
    }

    public async Task<(int Status, byte[] Body)> CallAsync(string prefix, int nodeId, ServiceCall call, CancellationToken cancellation)
    {
        using var fenced = new PolledCancellation(() => node.IsLive(nodeId), node.Time, cancellation, CancellationToken.None);
        using var message = CreateMessage(prefix, nodeId, call);
        message.Content!.Headers.ContentType = new("application/json");
        try
        {
            using var reply = await client.SendAsync(message, fenced.Token).ConfigureAwait(false);
            return ((int)reply.StatusCode, await reply.Content.ReadAsByteArrayAsync(fenced.Token).ConfigureAwait(false));
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException
            && !cancellation.IsCancellationRequested)
        {
            throw Unreachable(nodeId, error is OperationCanceledException ? "it is unresponsive" : error.GetBaseException().Message);
        }
    }

    public void Dispose() => client.Dispose();

    private static HttpRequestMessage CreateMessage(string prefix, int nodeId, ServiceCall call)
    {
        var url = new Uri(
            $"http://{HostPrefix}{nodeId}{prefix}{call.Target}",
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var message = new HttpRequestMessage(HttpMethod.Parse(call.Method), url) { Content = new ByteArrayContent(call.Body) };
        message.Headers.Add(PrincipalHeader, Uri.EscapeDataString(call.Caller.Principal));
        message.Headers.Add(AddressHeader, call.Caller.Address.ToString());
        if (call.Caller.Identity.Origin is { } origin)
        {
            message.Headers.Add(ListenerHeader, origin.Listener);
            message.Headers.Add(ClientHeader, Uri.EscapeDataString(origin.ClientId ?? ""));
        }

        if (call.Caller.Groups is { IsEmpty: false } groups)
        {
            message.Headers.Add(GroupsHeader, Convert.ToBase64String(Encoding.UTF8.GetBytes(groups.Text)));
        }

        return message;
    }

    private static HttpRequestMessage CreateMessage(ServiceRequest request, string prefix, int nodeId, byte[] body)
    {
        var original = request.Http.Request;
        var target = $"{original.Path.ToUriComponent()}{original.QueryString}";
        var message = CreateMessage(prefix, nodeId, new ServiceCall(request.Caller, original.Method, target, body));
        foreach (var (name, values) in original.Headers)
        {
            if (!NotRelayed.Contains(name) && !message.Headers.TryAddWithoutValidation(name, values.AsEnumerable()))
            {
                message.Content!.Headers.TryAddWithoutValidation(name, values.AsEnumerable());
            }
        }

        message.Headers.Add(BaseUrlHeader, request.BaseUrl);
        return message;
    }
}
