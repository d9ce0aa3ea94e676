using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Xml.Linq;
using ActorBroker.Azure.Administration.Atom;
using ActorBroker.Azure.Administration.Sending;
using ActorBroker.Azure.Security;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model.Security;
using ActorBroker.Queues;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Access;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Azure.Administration;

/// <summary>Service Bus's administration API, on the AMQP ports and on its own. See docs/reference/service-bus.md.</summary>
internal sealed class AdministrationService : IHttpService
{
    [AllowNull]
    private ServiceContext context;

    /// <summary>Gets one route for each method. A name can contain slashes, so the handler parses the path.</summary>
    public IEnumerable<ServiceRoute> Routes => new[] { "GET", "PUT", "DELETE", "POST" }.Select(method =>
        new ServiceRoute(method, "/{**path}", "Serves the administration API.", HandleAsync) { IsOpen = true, AcceptsAnyBody = true });

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        this.context = context;
        return Task.CompletedTask;
    }

    public Task WriteErrorAsync(HttpContext http, ServiceException problem)
    {
        // The SDKs report 403 as an exceeded quota, and retry any status that they do not know.
        var status = http.Response.StatusCode = (problem as QueueException)?.Kind switch
        {
            QueueError.AccessRefused => 401,
            QueueError.Full => 403,
            QueueError.NotAllowed or QueueError.Disabled or QueueError.NotImplemented => 400,
            _ when problem.Error == "TOPIC_AUTHORIZATION_FAILED" => 401,
            _ when problem.Error == "MESSAGE_TOO_LARGE" => 413,
            _ => problem.Status,
        };
        var detail = problem.Hint is null ? problem.Message : $"{problem.Message.TrimEnd('.')}. {problem.Hint}";
        var error = new XElement("Error", new XElement("Code", status), new XElement("Detail", $"SubCode={status}00. {detail}"));
        return AtomXml.WriteAsync(http.Response, error, "application/xml; charset=utf-8");
    }

    public ValueTask DisposeAsync() => default;

    private async Task HandleAsync(ServiceRequest request)
    {
        var (keys, path) = (new SharedAccessKeys(context), Uri.UnescapeDataString(request.Http.Request.Path.Value ?? "").Trim('/'));
        var from = request.Http.Connection.RemoteIpAddress ?? IPAddress.None;
        var post = MessagePost.Parse(request.Http.Request.Method, path);
        var user = (await keys.VerifyAsync(request.Http.Request.Headers.Authorization, path, from, post?.Entity)).User;
        request.ActAs(ServiceAuthenticator.Permanent(user.Principal) with { Groups = user.Groups });
        if (post is not null)
        {
            await post.RunAsync(request, await GetQueuesAsync(request), user);
            return;
        }

        var operation = request.Http.Request.Method switch
        {
            "GET" => AclOperation.Describe,
            "DELETE" => AclOperation.Delete,
            _ => AclOperation.Alter,
        };
        request.Caller.DemandRight(user, KeyRights.Manage, operation, ResourceNames.OfQueue(BusEntity.NameOf(path)));
        await new AdministrationCall(request, await GetQueuesAsync(request), keys, path) { User = user }.RunAsync();
    }

    private async ValueTask<QueueService> GetQueuesAsync(ServiceRequest request) =>
        (await context.Services.GetAsync<QueueService>(QueueService.Name, request.Cancellation))!;
}
