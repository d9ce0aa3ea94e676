using ActorBroker.Http;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.WebConsole.Devices;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages.Reading;
using ActorBroker.WebConsole.Sso;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.WebConsole.Hosting;

/// <summary>The web console: its page, its API and its login sessions.</summary>
/// <param name="asksForCertificates">Whether the port requests client certificates.</param>
internal sealed class ConsoleService(IConsoleNode node, bool asksForCertificates) : IBrowserService
{
    public const string Name = "console";
    public const string Prefix = RouteTable.Prefix;

    /// <summary>Keeps unauthenticated clients from using up the memory for request bodies.</summary>
    private const int MaxLoginBytes = 64 * 1024;

    private volatile ConsoleServices? services;

    /// <summary>Gets the factory of the connection to the MQTT service; null outside a node.</summary>
    public Func<IServiceDirectory, IConsoleMqtt>? OpenMqtt { get; init; }

    public bool HasSessions => services?.Sessions.HasSessions == true;

    public IEnumerable<ServiceRoute> Routes => ApiRoutes.Create().Routes.Select(route =>
        new ServiceRoute(route.Method, route.Path, route.Summary, request => HandleAsync(route, request))
        {
            IsOpen = route.IsOpen,
            Changes = route.Kind == RouteKind.Changes,
            Query = route.QueryNames,
            BodyTypes = route.UploadTypes,
            Body = route.Body,
            Response = route.Answer,
            Event = route.Event,
            Error = static () => FrameJson.Default.Problem,
        });

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        var sessions = new SessionTable(context.Node, node, asksForCertificates);
        var secrets = from owned in context.Inventory.OwnedTopics()
                      where owned.Topic.Secrets is not null
                      select MaskingRule.TryParse($"{owned.Topic.Name}:{owned.Topic.Secrets}")!;
        var options = context.Options.Console with
        {
            Masking = [.. context.Options.Console.Masking, .. secrets, .. RetainedEndpoints.StateMasksOf(context.Options)],
        };
        services = new ConsoleServices(options, node, sessions, context.Loggers.CreateLogger("ActorBroker.Console"), stopping)
        {
            Sso = options.Oidc.Issuer is null ? null
                : new SingleSignOn(context.Node, sessions, context.Loggers.CreateLogger("ActorBroker.Http")),
            RegistryHost = context.Options.Registry.Enabled && context.Node is not ExternalNode ? context : null,
            Host = context.Node is ExternalNode ? null : context,
            Mqtt = OpenMqtt?.Invoke(context.Services),
            Inventory = context.Inventory,
            Time = context.Time,
            HasConfiguredMasks = context.Options.Console.Masking.Count > 0,
            HasQueues = context.Node is not ExternalNode,
            HasSql = context.Options.Sql.Enabled && context.Node is not ExternalNode,
            HasConnect = context.Options.Connect.Enabled && context.Node is not ExternalNode,
        };
        return Task.CompletedTask;
    }

    public Task ServePageAsync(HttpContext http) => PageFiles.AnswerAsync(http);

    public VerifiedCredential? FindSession(HttpRequest request) => services?.Sessions.Authenticate(request)?.Credential;

    /// <summary>With an external registry, the built-in one could have another schema with the same id, and so other names.</summary>
    public IRecordMasks? MasksOf(Caller caller) => services is not { } started ? null : new SharedMasks(
        started.Options.Masking,
        started is { RegistryHost: { } host, Options.SchemaRegistry: null } ? NodeSchemaStore.CreateCodec(host, caller) : null);

    public Task WriteErrorAsync(HttpContext http, ServiceException problem) =>
        ConsoleRequest.AnswerAsync(http, new Problem(problem.Error, problem.Message, problem.Hint), FrameJson.Default.Problem);

    public async ValueTask DisposeAsync()
    {
        if (services is { Sessions: var sessions })
        {
            await sessions.DisposeAsync().ConfigureAwait(false);
        }

        if (services is { Sso: { } sso })
        {
            await sso.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task HandleAsync(Route route, ServiceRequest hosted)
    {
        route.CheckQuery(hosted.Http.Request.Query.Keys);
        if (route.IsOpen)
        {
            hosted.Http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = MaxLoginBytes;
            if (hosted.Http.Request.ContentLength > MaxLoginBytes)
            {
                throw new ProblemException(
                    413, "BAD_INPUT", $"A login is limited to {MaxLoginBytes} bytes, whatever http.max-body-size is.");
            }
        }

        var user = route.IsOpen ? null
            : await services!.Sessions.FindUserAsync(hosted, hasJsonBody: route.Body is not null).ConfigureAwait(false);
        var request = new ConsoleRequest(hosted, services!, user);
        if (route.Kind == RouteKind.Changes)
        {
            request.EnsureMayChange();
        }

        await route.Handle(request).ConfigureAwait(false);
    }
}
