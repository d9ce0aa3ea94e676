using System.Diagnostics.CodeAnalysis;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Amqp.Management.Imports;
using ActorBroker.Amqp.Management.Messages;
using ActorBroker.Amqp.Management.Routes;
using ActorBroker.Http;
using ActorBroker.Model.Options;
using ActorBroker.Queues;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Amqp.Management;

/// <summary>The part of RabbitMQ's management API that frameworks and tools call. See docs/reference/amqp.md.</summary>
internal sealed class ManagementService : IHttpService
{
    [AllowNull]
    private ServiceContext context;

    public IEnumerable<ServiceRoute> Routes => new[]
    {
        NodeApi.Routes, HealthApi.Routes, VirtualHostApi.Routes, QueueApi.Routes, MessageApi.Routes, ExchangeApi.Routes, BindingApi.Routes,
        PolicyApi.Routes, ConnectionApi.Routes, DefinitionsApi.Routes, AzureConfigApi.Routes, UserApi.Routes,
    }.SelectMany(static routes => routes).Select(Mount);

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        this.context = context;
        return Task.CompletedTask;
    }

    public Task WriteErrorAsync(HttpContext http, ServiceException problem) => ManagementErrors.WriteAsync(http, problem);

    public ValueTask DisposeAsync() => default;

    private ServiceRoute Mount(ManagementRoute route) => new(route.Method, $"/api/{route.Pattern}", route.Summary, async request =>
    {
        // RabbitMQ ignores the content type. Only a browser's POST can come from another site's page without a preflight.
        if (route.Method == "POST" && request.Http.Request.Headers is { Origin.Count: > 0 } or { Cookie.Count: > 0 })
        {
            request.RequireJsonContentType();
        }

        // The console's port may have no login that waits. A user that is added too early would take the default user's place.
        await context.Services.GetAsync<StartupDefinitions>(ProtocolLogins.DefinitionsService, request.Cancellation);
        var queues = (await context.Services.GetAsync<QueueService>(QueueService.Name, request.Cancellation))!;
        var state = route.IsForMonitors ? queues.Topology.State : await queues.Topology.GetCurrentAsync();
        var call = new ManagementCall(request, queues, state);
        UserApi.DemandManagementUser(call);
        await route.Handle(call);
    })
    {
        ReturnsRecords = route.ReturnsRecords,
        Query = route.Query,
        BodyTypes = route.Method is "PUT" or "POST" ? ["application/json"] : [],
        Error = static () => ManagementJson.Default.ManagementError,
        AcceptsAnyBody = true,
    };
}
