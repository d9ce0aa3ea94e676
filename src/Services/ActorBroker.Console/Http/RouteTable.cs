using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Client;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ActorBroker.WebConsole.Http;

/// <summary>
/// The endpoints of <c>/api/v1</c>. A template is like <c>/topics/{topic}/messages?from&amp;limit</c>: a segment in braces is <see cref="ConsoleRequest.Route"/>, what stands behind the question mark are the names
/// of <see cref="ConsoleRequest.Query"/>; a request with another one is refused. The summaries and types are the API's documentation. How a type is written is made up when it is first needed: most pages need few.
/// </summary>
internal sealed class RouteTable
{
    private readonly List<Route> routes = [];

    public IReadOnlyList<Route> Routes => routes;

    /// <summary>Answers with a value.</summary>
    public void Get<T>(string template, string summary, Func<JsonTypeInfo<T>> type, Func<ConsoleRequest, Task<T>> handle) =>
        routes.Add(new Route("GET", template, summary, RouteKind.Reads, null, type, async request => await request.AnswerAsync(await handle(request).ConfigureAwait(false), type()).ConfigureAwait(false)));

    /// <summary>Takes a value and changes something; refused in read-only mode.</summary>
    public void Change<TBody, T>(string method, string template, string summary, Func<JsonTypeInfo<TBody>> body, Func<JsonTypeInfo<T>> type, Func<ConsoleRequest, TBody, Task<T>> handle) =>
        routes.Add(WithBody(method, template, summary, RouteKind.Changes, body, type, handle));

    /// <summary>Changes something without a value from the client; refused in read-only mode.</summary>
    public void Change<T>(string method, string template, string summary, Func<JsonTypeInfo<T>> type, Func<ConsoleRequest, Task<T>> handle) =>
        routes.Add(new Route(method, template, summary, RouteKind.Changes, null, type, async request => await request.AnswerAsync(await handle(request).ConfigureAwait(false), type()).ConfigureAwait(false)));

    /// <summary>Takes a value and only looks, or calls <see cref="ConsoleRequest.EnsureMayChange"/> before it changes something.</summary>
    public void Ask<TBody, T>(string template, string summary, Func<JsonTypeInfo<TBody>> body, Func<JsonTypeInfo<T>> type, Func<ConsoleRequest, TBody, Task<T>> handle) =>
        routes.Add(WithBody("POST", template, summary, RouteKind.Reads, body, type, handle));

    /// <summary>Server-sent events, until the client or the web server goes.</summary>
    public void Events(string template, string summary, Func<ConsoleRequest, EventStream, Task> handle) =>
        routes.Add(new Route("GET", template, summary, RouteKind.Reads, null, null, request => EventStream.ServeAsync(request, handle)));

    /// <summary>Writes the response by itself: downloads.</summary>
    public void Raw(string template, string summary, Func<ConsoleRequest, Task> handle) => routes.Add(new Route("GET", template, summary, RouteKind.Reads, null, null, handle));

    /// <summary>Adds what needs no login.</summary>
    public void Open(Route route) => routes.Add(route);

    /// <param name="path">The decoded segments below <c>/api/v1</c>.</param>
    public async Task AnswerAsync(HttpContext context, string[] path, ConsoleServices services)
    {
        try
        {
            var (route, values) = Find(context.Request.Method, path);
            var request = new ConsoleRequest(context, services, values);
            route.CheckQuery(context.Request.Query.Keys);
            if (!route.IsOpen)
            {
                await request.LogInAsync(isChange: context.Request.Method != "GET").ConfigureAwait(false);
                if (route.Kind == RouteKind.Changes)
                {
                    request.EnsureMayChange();
                }
            }

            await route.Handle(request).ConfigureAwait(false);
        }
        catch (Exception error) when (!context.Response.HasStarted && ProblemOf(error, context, services.Logger) is { } problem)
        {
            context.Response.StatusCode = problem.Status;
            await ConsoleRequest.AnswerAsync(context, problem.Problem, FrameJson.Default.Problem).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested || services.Stopping.IsCancellationRequested)
        {
            // Who asked is gone, or the console ends.
        }
    }

    private static Route WithBody<TBody, T>(string method, string template, string summary, RouteKind kind, Func<JsonTypeInfo<TBody>> body, Func<JsonTypeInfo<T>> type, Func<ConsoleRequest, TBody, Task<T>> handle) =>
        new(method, template, summary, kind, body, type, async request => await request.AnswerAsync(await handle(request, await request.ReadAsync(body()).ConfigureAwait(false)).ConfigureAwait(false), type()).ConfigureAwait(false));

    private static ProblemException? ProblemOf(Exception error, HttpContext context, ILogger logger)
    {
        switch (error)
        {
            case ProblemException problem:
                return problem;
            case KafkaException refused:
                return ProblemException.Of(refused);
            case JsonException json:
                return ProblemException.BadInput($"the request is no JSON of the form that is expected here: {json.Message}");
            case BadHttpRequestException bad:
                return new ProblemException(bad.StatusCode, "BAD_INPUT", bad.Message);
            case OperationCanceledException when context.RequestAborted.IsCancellationRequested:
                return null;
            case OperationCanceledException:
                return new ProblemException(502, "REQUEST_TIMED_OUT", "the cluster did not answer in time");
            default:
                ConsoleTrace.Failed(logger, context.Request.Method, context.Request.Path, error);
                return new ProblemException(500, "UNKNOWN_SERVER_ERROR", "the console failed; the node's log says why");
        }
    }

    private (Route Route, string[] Values) Find(string method, string[] segments)
    {
        var others = new List<string>();
        foreach (var route in routes)
        {
            if (route.Match(segments) is not { } values)
            {
                continue;
            }

            if (route.Method == method)
            {
                return (route, values);
            }

            others.Add(route.Method);
        }

        throw others.Count == 0 ? ProblemException.NotFound("there is nothing at this path; /api/v1/openapi.json lists what there is")
            : new ProblemException(405, "METHOD_NOT_ALLOWED", $"this path has {string.Join(", ", others.Distinct())}");
    }
}
