using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Streams;

/// <summary>Serves interactive queries over HTTP.</summary>
public static class StreamQueryEndpoints
{
    /// <summary>
    /// Maps <c>GET prefix</c>, which lists the stores, <c>GET prefix/{store}</c>, which queries one, and the route on which
    /// instances query each other. Each instance must map them and set <see cref="StreamsOptions.Endpoint"/>.
    /// </summary>
    /// <returns>The group of routes. They are open to everyone until you call <c>RequireAuthorization</c> on it.</returns>
    public static RouteGroupBuilder MapStreamQueries(
        this IEndpointRouteBuilder endpoints, string prefix = "/stores", Action<StreamQueryOptions>? configure = null)
    {
        var group = endpoints.MapGroup(prefix);
        var options = new StreamQueryOptions();
        configure?.Invoke(options);
        var application = options.Application ?? endpoints.ServiceProvider.GetService<StreamsApplication>()
            ?? throw new InvalidOperationException("There is no application to query. Call AddStreams, or set the option Application.");
        var named = application.QueryableStores;
        var stores = (options.Stores?.Distinct().Select(name => StreamsApplication.FindStore(named, name)) ?? named).ToList();
        var addressOf = options.PeerAddress ?? (peer => new UriBuilder(Uri.UriSchemeHttp, peer.Host, peer.Port, prefix).Uri);
        var factory = new QueryHandlerFactory(application);
        var handlers = stores.ToDictionary(static store => store.Name, store => store.Accept(factory));

        // An application can map different stores under different prefixes and policies.
        var (client, others) = (new PeerQueryClient(options.HttpClient, addressOf), application.RemoteQuery);
        application.RemoteQuery = (peer, store, query, cancellation) => others is null || handlers.ContainsKey(store)
            ? client.QueryAsync(peer, store, query, cancellation)
            : others(peer, store, query, cancellation);

        group.MapGet("/", context => context.Response.WriteAsJsonAsync(
            new { Stores = stores.Select(store => Describe(application, store)) }, StoreQueryJson.Options));
        group.MapGet("/{store}", WithProblems(context => handlers[StoreOf(context)](context)));
        group.MapPost("/{store}/local", WithProblems(context => ReadLocalAsync(context, new(application, StoreOf(context)))));
        return group;

        string StoreOf(HttpContext context) => StreamsApplication.FindStore(stores, (string)context.GetRouteValue("store")!).Name;
    }

    private static object Describe(StreamsApplication application, StoreDefinition store) => new
    {
        store.Name,
        Kind = JsonNamingPolicy.CamelCase.ConvertName(store.Kind.ToString()),
        Partitions = Enumerable.Range(0, application.PartitionCountOf(store.Name)).Select(partition =>
        {
            var (active, standbys) = application.OwnersOf(store.Name, partition);
            return new
            {
                Partition = partition,
                Active = active is null ? null : $"{active.Host}:{active.Port}",
                Standbys = standbys.Select(static peer => $"{peer.Host}:{peer.Port}"),
            };
        }),
    };

    private static async Task ReadLocalAsync(HttpContext context, StoreQueryRouter router)
    {
        RowQuery? query;
        try
        {
            query = await JsonSerializer.DeserializeAsync<RowQuery>(context.Request.Body, StoreQueryJson.Peers, context.RequestAborted)
                .ConfigureAwait(false);
        }
        catch (JsonException error)
        {
            throw new BadHttpRequestException($"The body is not an instance's query: {error.Message}", error);
        }

        if (query is not { Partition: >= 0, Limit: > 0 and <= RowQuery.MaxLimit + 1, Keys.From: not null, Positions.From: not null })
        {
            throw new BadHttpRequestException("The body is not an instance's query: its partition, limit or range is not valid.");
        }

        var rows = router.ReadLocal(query, context.RequestAborted);
        await context.Response.WriteAsJsonAsync(rows, StoreQueryJson.Peers).ConfigureAwait(false);
    }

    private static RequestDelegate WithProblems(RequestDelegate handle) => async context =>
    {
        try
        {
            await handle(context).ConfigureAwait(false);
        }
        catch (BadHttpRequestException error)
        {
            await Results.Problem(error.Message, statusCode: error.StatusCode).ExecuteAsync(context).ConfigureAwait(false);
        }
        catch (SerdeUnavailableException error)
        {
            context.Response.Headers.RetryAfter = "1";
            await Results.Problem(error.Message, statusCode: StatusCodes.Status503ServiceUnavailable).ExecuteAsync(context)
                .ConfigureAwait(false);
        }
        catch (StoreQueryException error)
        {
            var status = StatusCodes.Status404NotFound;
            if (error.Reason != StoreQueryFailure.UnknownStore)
            {
                (status, context.Response.Headers.RetryAfter) = (StatusCodes.Status503ServiceUnavailable, "1");
            }

            var reason = new Dictionary<string, object?> { ["reason"] = error.Reason.ToString() };
            await Results.Problem(error.Message, statusCode: status, extensions: reason).ExecuteAsync(context).ConfigureAwait(false);
        }
    };

    private sealed class QueryHandlerFactory(StreamsApplication application) : IStoreDefinitionVisitor<RequestDelegate>
    {
        public RequestDelegate Visit<TKey, TValue>(StoreDefinition<TKey, TValue> definition) =>
            new StoreQueryHandler<TKey, TValue>(new(application, definition), definition).HandleAsync;
    }
}
