using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Azure.Administration.Deliveries;
using ActorBroker.Azure.Administration.Sending;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model.Security;
using ActorBroker.Model.Text;
using ActorBroker.Queues;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Access;
using ActorBroker.Services.Runtime.State;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Azure.Administration.EventGrid;

/// <summary>Event Grid's API for publishing and pull delivery. See docs/reference/event-grid.md.</summary>
internal sealed class EventGridService : IHttpService
{
    private const string SubscriptionPattern = "/topics/{topic}/eventsubscriptions/{subscription}";

    [AllowNull]
    private ServiceContext context;

    [AllowNull]
    private GridKeys keys;

    public IEnumerable<ServiceRoute> Routes =>
    [
        Route("POST", "/{topic}/api/events", request => PublishAsync(request, isNamespace: false)),
        Route("POST", "/topics/{topic}:publish", request => PublishAsync(request, isNamespace: true)),
        .. from action in (string[])["receive", "acknowledge", "release", "reject", "renewlock"]
           select Route("POST", $"{SubscriptionPattern}:{action}", request => PullAsync(request, action)),
        Route("GET", $"{SubscriptionPattern}/validate", ValidateAsync) with { Changes = true },
        Route("POST", $"{SubscriptionPattern}/validate", ValidateAsync),
        Route("POST", "/{**path}", static _ => throw new ServiceException(
            404, "NOT_FOUND", "Unknown path. A topic is at /TOPIC/api/events, and a namespace topic at /topics/TOPIC:publish.")),
    ];

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        this.context = context;
        keys = new(context);
        return Task.CompletedTask;
    }

    public Task WriteErrorAsync(HttpContext http, ServiceException problem)
    {
        // The SDKs retry 503, and give up after the statuses that they do not know.
        var status = http.Response.StatusCode = (problem as QueueException)?.Kind switch
        {
            QueueError.AccessRefused => 401,
            QueueError.Disabled => 403,
            QueueError.NotAllowed => 400,
            QueueError.Full => 503,
            _ => problem.Status,
        };
        var code = status == 413 ? "RequestEntityTooLarge" : $"{(HttpStatusCode)status}";
        var message = problem.Hint is null ? problem.Message : $"{problem.Message.TrimEnd('.')}. {problem.Hint}";
        var details = new JsonArray(new JsonObject { ["code"] = code, ["message"] = message });
        var error = new JsonObject { ["error"] = new JsonObject { ["code"] = code, ["message"] = message, ["details"] = details } };
        return WriteAsync(http.Response, Encoding.UTF8.GetBytes(error.ToJsonString()));
    }

    public ValueTask DisposeAsync() => default;

    private static ServiceRoute Route(string method, string pattern, Func<ServiceRequest, Task> handle) =>
        new(method, pattern, "Serves Event Grid's API.", handle) { IsOpen = true, AcceptsAnyBody = true };

    private static Task WriteAsync(HttpResponse response, ReadOnlyMemory<byte> json)
    {
        response.ContentType = "application/json; charset=utf-8";
        response.ContentLength = json.Length;
        return response.Body.WriteAsync(json).AsTask();
    }

    private async Task PublishAsync(ServiceRequest request, bool isNamespace)
    {
        var (queues, entity) = await OpenAsync(request, null, missingStatus: isNamespace ? 410 : 404);
        var settings = entity.Queue.Bus!;
        var (name, schema) = (GridSettings.NamesOf(settings).Topic, settings.Grid!.Schema);
        if (isNamespace && schema is not (null or GridSchema.CloudEvents))
        {
            throw QueueException.Invalid($"The topic '{name}' accepts events in {schema}. Publish them to /{name}/api/events.");
        }

        var body = request.Http.Request.ContentLength > PublishedEvents.MaxRequestBytes ? null : await request.ReadBodyAsync();
        var messages = new PublishedEvents(name, isNamespace ? GridSchema.CloudEvents : schema) { ChecksAttributeNames = isNamespace }
            .Read(request.Http.Request, body?.Length <= PublishedEvents.MaxRequestBytes ? body : throw PublishedEvents.RequestTooLarge());
        await EntitySender.SendAsync(queues, request.Caller, entity, messages, areEvents: true);
        await (isNamespace ? WriteAsync(request.Http.Response, "{}"u8.ToArray()) : Task.CompletedTask);
    }

    private async Task PullAsync(ServiceRequest request, string action)
    {
        var (queues, entity) = await Open();
        await WriteAsync(request.Http.Response, entity.Queue.Bus!.Grid!.Destination == GridDestination.Pull
            ? await new PullCall(request, queues, entity, Open).RunAsync(action)
            : throw QueueException.Invalid($"The {entity.Queue.Bus.Description} pushes its events, so they cannot be pulled."));

        Task<(QueueService, EntityHandle)> Open() => OpenAsync(request, request.Route("subscription"), missingStatus: 410);
    }

    /// <summary>The code in the URL is the only credential.</summary>
    private async Task ValidateAsync(ServiceRequest request)
    {
        // An unauthenticated request must not be able to start the queue service.
        var queues = context.FindTopic(context.Options.Queues.Topic) is null ? null : await GetQueuesAsync(request);
        var path = GridSettings.PathOf(request.Route("topic"), request.Route("subscription"));
        var queue = queues is null ? null : (await queues.Topology.GetCurrentAsync()).FindEntity(path);
        if (queue?.Bus is not { Grid: { } grid } entity || !Guid.TryParse(request.Http.Request.Query["id"], out var code)
            || !GridUrls.IsValidCode(entity, code, queues!.Shared.NowMs))
        {
            throw QueueException.Invalid("The validation URL is wrong, or more than ten minutes old. Use that of the latest handshake.");
        }

        await (grid.NeedsHandshake ? PushedSubscription.ConfirmAsync(queues, queue) : Task.CompletedTask);
        await WriteAsync(request.Http.Response, "\"The webhook has been validated.\""u8.ToArray());
    }

    /// <summary>Authenticates a request, and opens its topic for writing, or its subscription for reading.</summary>
    private async Task<(QueueService, EntityHandle)> OpenAsync(ServiceRequest request, string? subscription, int missingStatus)
    {
        var (right, operation) = subscription is null ? (KeyRights.Send, AclOperation.Write) : (KeyRights.Listen, AclOperation.Read);
        var user = await keys.VerifyAsync(request.Http, Uri.UnescapeDataString(request.Http.Request.Path.Value!).Trim('/'), right);
        request.ActAs(ServiceAuthenticator.Permanent(user.Principal) with { Groups = user.Groups });
        var topic = request.Route("topic");
        var path = GridSettings.PathOf(topic, subscription);
        request.Caller.DemandRight(user, right, operation, ResourceNames.OfQueue(BusEntity.NameOf(path)));
        var queues = await GetQueuesAsync(request);
        var entity = await new EntityDirectory(queues, request.Caller).OpenAsync(path, operation);
        var subject = subscription is null ? "topic" : $"subscription '{TextInput.Excerpt(subscription, 100)}' of the topic";
        return entity?.Queue.Bus is { Grid: not null, Kind: var kind } && (kind == BusKind.Topic) == (subscription is null)
            ? (queues, entity)
            : throw new ServiceException(
                missingStatus, "NOT_FOUND", $"The {subject} '{TextInput.Excerpt(topic, 100)}' does not exist.",
                "Declare it with actorbroker queues import or actorbroker apply.");
    }

    private async ValueTask<QueueService> GetQueuesAsync(ServiceRequest request) =>
        (await context.Services.GetAsync<QueueService>(QueueService.Name, request.Cancellation))!;
}
