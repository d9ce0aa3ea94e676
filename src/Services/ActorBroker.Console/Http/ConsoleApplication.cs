using System.Net;
using System.Text;
using ActorBroker.Model.Options;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace ActorBroker.WebConsole.Http;

/// <summary>Answers each request: health, the API, or a file of the page.</summary>
internal sealed class ConsoleApplication : IHttpApplication<HttpContext>, IAsyncDisposable
{
    private readonly ConsoleServices services;
    private readonly HostCheck hosts;
    private readonly RouteTable routes;
    private readonly CancellationTokenSource stopping = new();

    public ConsoleApplication(IPEndPoint address, ConsoleOptions options, IConsoleNode node, ILoggerFactory loggers, RouteTable routes, bool asksForCertificates)
    {
        services = new ConsoleServices(options, node, new SessionTable(options, node, asksForCertificates), loggers.CreateLogger("ActorBroker.Console"), stopping.Token);
        hosts = new HostCheck(address, options.Hosts);
        this.routes = routes;
    }

    /// <summary>Whether somebody is logged in.</summary>
    public bool HasSessions => services.Sessions.HasSessions;

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public Task ProcessRequestAsync(HttpContext context)
    {
        SecurityHeaders.Write(context.Response.Headers);
        var path = context.Request.Path;
        return path.StartsWithSegments("/health", out var health) ? AnswerHealth(context, health)
            : !hosts.Allows(context.Request) ? HostCheck.Refuse(context)
            : ApiSegments(context) is { } route ? routes.AnswerAsync(context, route, services)
            : PageFiles.AnswerAsync(context);
    }

    /// <summary>Ends event streams.</summary>
    public void Stop() => stopping.Cancel();

    public async ValueTask DisposeAsync()
    {
        await services.Sessions.DisposeAsync().ConfigureAwait(false);
        stopping.Dispose();
    }

    /// <summary>Returns the decoded path segments below <c>/api/v1</c>, or null for any other path.</summary>
    /// <remarks>Uses the raw target, because Kestrel's decoded path cannot distinguish <c>%2F</c> from <c>%252F</c>.</remarks>
    private static string[]? ApiSegments(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        var segments = target.Split('/', StringSplitOptions.RemoveEmptyEntries)
            .Skip(target.StartsWith('/') ? 0 : 2) // an absolute target starts with the scheme and the host
            .Select(static segment => Uri.UnescapeDataString(segment))
            .ToArray();
        return segments.Take(2).SequenceEqual(["api", "v1"], StringComparer.OrdinalIgnoreCase) ? segments[2..] : null;
    }

    /// <summary>For probes, which name any host.</summary>
    private Task AnswerHealth(HttpContext context, PathString which)
    {
        var (isReady, text) = services.Node.Health;
        context.Response.StatusCode = which.Value switch { "/live" => 200, "/ready" => isReady ? 200 : 503, _ => 404 };
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.Body.WriteAsync(Encoding.UTF8.GetBytes($"{text}\n"), context.RequestAborted).AsTask();
    }
}
