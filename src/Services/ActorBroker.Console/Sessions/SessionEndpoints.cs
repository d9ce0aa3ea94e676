using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Sso;

namespace ActorBroker.WebConsole.Sessions;

/// <summary>Login and logout.</summary>
internal static class SessionEndpoints
{
    public static void Map(RouteTable routes)
    {
        routes.Open(new Route("GET", "/session", "Returns the current user, the login methods, the CSRF token and the available routes.", RouteKind.Reads, null, static () => FrameJson.Default.SessionInfo, request => AnswerAsync(request, routes)) { IsOpen = true });
        routes.Open(new Route("POST", "/session", "Logs in with a user and password, or with a token.", RouteKind.Reads, static () => FrameJson.Default.Login, static () => FrameJson.Default.SessionInfo, request => LogInAsync(request, routes)) { IsOpen = true });
        routes.Open(new Route("DELETE", "/session", "Logs out.", RouteKind.Reads, null, static () => FrameJson.Default.SessionInfo, request => LogOutAsync(request, routes)) { IsOpen = true });
        routes.Open(new Route(
            "GET", $"{SingleSignOn.LoginPath}?return", "Starts single sign-on by redirecting the browser to the identity provider.",
            RouteKind.Reads, null, null, static request => SsoOf(request).StartLoginAsync(request.Http, request.Query("return")))
        {
            IsOpen = true,
        });
        routes.Open(new Route(
            "GET", $"{SingleSignOn.CallbackPath}?code&state", "Completes single sign-on. This is the redirect URI.",
            RouteKind.Reads, null, null, static request => SsoOf(request).CompleteLoginAsync(request.Http))
        {
            IsOpen = true,
            AcceptsAnyQuery = true, // Providers add their own parameters.
        });
    }

    private static ISingleSignOn SsoOf(ConsoleRequest request) =>
        request.Services.Sso ?? throw ProblemException.NotFound("Single sign-on is disabled. Set console.oidc.issuer to enable it.");

    private static async Task AnswerAsync(ConsoleRequest request, RouteTable routes) =>
        await AnswerAsync(request, await request.Services.Sessions.FindOrLogInAsync(request.Hosted).ConfigureAwait(false), routes).ConfigureAwait(false);

    private static async Task LogInAsync(ConsoleRequest request, RouteTable routes)
    {
        var sessions = request.Services.Sessions;
        sessions.CheckCsrf(request.Http.Request);
        await AnswerAsync(request, await sessions.LogInAsync(request.Http, await request.ReadAsync(FrameJson.Default.Login).ConfigureAwait(false)).ConfigureAwait(false), routes).ConfigureAwait(false);
    }

    private static async Task LogOutAsync(ConsoleRequest request, RouteTable routes)
    {
        var sessions = request.Services.Sessions;
        sessions.CheckCsrf(request.Http.Request);
        var ended = await sessions.EndAsync(request.Http).ConfigureAwait(false);
        await AnswerAsync(request, null, routes, ended?.Provider?.LogoutUrl).ConfigureAwait(false);
    }

    private static Task AnswerAsync(ConsoleRequest request, Session? session, RouteTable routes, string? logoutUrl = null)
    {
        var services = request.Services;
        var available = from route in routes.Routes
                        where services.RegistryHost is not null || !route.Path.StartsWith("/schemas", StringComparison.Ordinal)
                        where services.Mqtt is not null || !route.Path.StartsWith("/mqtt", StringComparison.Ordinal)
                        select $"{route.Method} {route.Path}";
        var info = services.Sessions.Describe(session, ["GET /openapi.json", .. available]);
        return request.AnswerAsync(
            info with
            {
                ExternalSchemaRegistry = services.Options.SchemaRegistry is not null, Connect = services.HasConnect, Sql = services.HasSql,
                Queues = services.HasQueues, MayLogIn = services.Sso is null ? info.MayLogIn : [.. info.MayLogIn, "sso"],
                SsoUrl = services.Sso?.LoginUrl, SsoError = services.Sso?.TakeFailure(request.Http), LogoutUrl = logoutUrl,
            },
            FrameJson.Default.SessionInfo);
    }
}
