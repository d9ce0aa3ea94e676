using ActorBroker.Http;
using ActorBroker.Model.Inventories;
using ActorBroker.Services.Runtime.Standby;
using ActorBroker.Sql.Api;
using ActorBroker.Sql.Runtime;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Sql.Hosting;

/// <summary>SQL inside a node. See docs/internals/sql.md.</summary>
internal sealed class SqlService : IHttpService, IInventorySource, IStandbyService
{
    private SqlServer? server;
    private Task[] jobs = [];

    public IEnumerable<ServiceRoute> Routes =>
        [.. new SqlApi(() => server!).Routes.Select(AfterReplay), .. SqlServer.PeerRoutes(() => server!)];

    public string? Problem => server?.Problem;

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        server = new SqlServer(context, stopping);

        // ServiceChecks recognizes this text, and links it to the query.
        context.ReportProblems("queries", () => server.FailingQueryIds.Select(static id => $"persistent query {id} is failing"));
        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<string>> TakeOverAsync(Takeover takeover, CancellationToken cancellation) =>
        server!.TakeOverAsync(takeover, cancellation);

    public Task RunAsync(CancellationToken stopping) => Task.WhenAny(jobs = server!.StartJobs(stopping)).Unwrap();

    public async Task<IEnumerable<InventoryObject>> ListInventoryAsync(CancellationToken cancellation)
    {
        await server!.CatchUpAsync(null, cancellation);
        return SqlQueryInventory.Of(server.State, Inventory.QueryPrefixOf(server.Options));
    }

    public async Task<IEnumerable<ObjectStatus>> ListStatusesAsync(Caller caller, CancellationToken cancellation) =>
        from query in await server!.ListQueriesAsync(caller, cancellation)
        where query.IsPersistent
        select new ObjectStatus(InventoryObject.Query, query.Id, query.State, query.Errors is [.., var last] ? last.Message : null);

    public Task WriteErrorAsync(HttpContext http, ServiceException problem) => SqlApi.WriteErrorAsync(http, problem);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(jobs).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        server?.Dispose();
    }

    /// <summary>Holds a route's requests until the catalogue is loaded. Until then, a stream would be mistaken for a topic.</summary>
    private ServiceRoute AfterReplay(ServiceRoute route) => route.Pattern is "" or "/info" or "/healthcheck" ? route : route with
    {
        Handle = async request =>
        {
            await server!.LoadAsync(request.Cancellation);
            await route.Handle(request);
        },
    };
}
