using System.Text.Json;
using ActorBroker.Http;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Consumers;
using ActorBroker.Rest.Metadata;
using ActorBroker.Rest.Producing;
using ActorBroker.Rest.Queues;
using ActorBroker.Rest.Reading;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Rest;

/// <summary>Produces and consumes records over HTTP: Confluent REST Proxy's v2 and v3 APIs, and stateless routes for curl.</summary>
internal sealed class RestService : IHttpService
{
    private readonly RestNode node = new();
    private readonly InstanceDirectory instances;
    private readonly QueueRoutes queues;

    public RestService()
    {
        instances = new InstanceDirectory(node);
        queues = new QueueRoutes(node);
    }

    public IEnumerable<ServiceRoute> Routes => new[]
    {
        new ProduceRoutes(node).Routes, new V3ProduceRoutes(node).Routes, new FetchRoutes(node).Routes, new TailRoutes(node).Routes,
        new InstanceRoutes(node, instances).Routes, queues.Routes, V2MetadataRoutes.Routes, V3ClusterRoutes.For(node),
        V3TopicRoutes.For(node), V3GroupRoutes.For(node),
    }.SelectMany(static routes => routes).Select(static route => route with { Error = static () => RestJson.Default.RestError });

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        node.Context = context;
        return Task.CompletedTask;
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        var idleMs = node.Options.ConsumerIdleTimeoutMs;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(Math.Clamp(idleMs / 4, 10, 10_000)), node.Time);
        while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
        {
            await Task.WhenAll(instances.Local.ExpireAsync(idleMs), queues.Readers.ExpireAsync(idleMs)).ConfigureAwait(false);
        }
    }

    public async Task WriteErrorAsync(HttpContext http, ServiceException problem)
    {
        var isV3 = http.Request.Path.StartsWithSegments("/v3");
        var message = problem.Hint is null ? problem.Message : $"{problem.Message} {problem.Hint}";
        var error = new RestError(isV3 && problem.Status == 404 ? 404 : RestErrors.CodeOf(problem), message);
        using var buffer = new BodyBuffer();
        using (var json = buffer.CreateJsonWriter())
        {
            JsonSerializer.Serialize(json, error, RestJson.Default.RestError);
        }

        await buffer.SendAsync(http.Response, MediaTypes.ResponseTo(http.Request)).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => new(Task.WhenAll(instances.Local.CloseAsync(), queues.Readers.CloseAsync()));
}
