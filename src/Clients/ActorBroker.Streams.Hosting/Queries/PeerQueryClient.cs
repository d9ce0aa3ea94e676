using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace ActorBroker.Streams;

/// <summary>Queries a partition on another instance. The caller's credentials are never passed on.</summary>
internal sealed class PeerQueryClient(HttpClient? client, Func<DnsEndPoint, Uri> addressOf)
{
    private static readonly HttpClient DefaultClient = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),
    })
    { Timeout = TimeSpan.FromSeconds(10) };

    public async Task<List<QueriedRow>> QueryAsync(DnsEndPoint peer, string store, RowQuery query, CancellationToken cancellation)
    {
        var subject = $"Partition {query.Partition} of store '{store}' on {peer.Host}:{peer.Port}";
        try
        {
            var address = new Uri($"{addressOf(peer).AbsoluteUri.TrimEnd('/')}/{Uri.EscapeDataString(store)}/local");
            using var response = await (client ?? DefaultClient).PostAsJsonAsync(address, query, StoreQueryJson.Peers, cancellation)
                .ConfigureAwait(false);
            if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
            {
                throw new StoreQueryException(StoreQueryFailure.Rebalancing, $"{subject} is not ready. Try again.") { Owner = peer };
            }

            return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<List<QueriedRow>>(StoreQueryJson.Peers, cancellation)
                .ConfigureAwait(false) ?? throw new JsonException("The response is null.");
        }
        catch (Exception error) when (error is HttpRequestException or JsonException or UriFormatException
            || (error is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            var advice = (error as HttpRequestException)?.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
                ? "Set the option HttpClient to a client with credentials."
                : "Try again, and check the options Endpoint, PeerAddress and Stores.";
            var message = $"{subject} could not be read: {error.Message.TrimEnd('.')}. {advice}";
            throw new StoreQueryException(StoreQueryFailure.OwnerUnavailable, message, error) { Owner = peer };
        }
    }
}
