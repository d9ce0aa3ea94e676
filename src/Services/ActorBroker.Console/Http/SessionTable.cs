using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Services.Runtime.Access;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>Who has logged in at this node. Sessions are in memory only, and end with the web server.</summary>
/// <param name="asksForCertificates">Whether browsers may show certificates.</param>
internal sealed class SessionTable(IServiceNode host, IConsoleNode node, bool asksForCertificates) : IAsyncDisposable
{
    public const string CsrfHeader = "X-CSRF-Token";

    private const long MaxSweepIntervalMs = 5_000;

    private readonly ConcurrentDictionary<string, Session> sessions = [];
    private readonly LoginLimit limit = new(host.Time, host.Options.Http.MaxFailedLogins);
    private readonly ConsoleOptions options = host.Options.Console;
    private readonly string openCsrf = NewSecret();
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock gate = new();
    private Task? sweeping;
    private ConsoleUser? anybody;

    /// <summary>Whether somebody is logged in.</summary>
    public bool HasSessions => !sessions.IsEmpty;

    /// <summary>Another port of this machine may be another node's console, and browsers keep cookies by host only.</summary>
    private string CookieName => $"actorbroker-{node.NodeId}";

    /// <summary>Gets whether the in-process transport reaches every node. If not, users log in through the listener.</summary>
    private bool UsesTransport => host.Gateway is { ReachesAllNodes: true };

    /// <summary>Authenticates a request by its cookie, its Authorization header or its certificate.</summary>
    /// <exception cref="ServiceException">The request is not authenticated, or another site may have sent it.</exception>
    public async ValueTask<ConsoleUser> FindUserAsync(ServiceRequest request, bool hasJsonBody)
    {
        var access = Access();
        var session = Authenticate(request.Http.Request);
        var credential = host.Gateway is null ? session?.Credential : await request.AuthenticateAsync().ConfigureAwait(false);
        if (credential is null && access.Mechanisms.Count > 0)
        {
            throw new ProblemException(401, "LOGIN_REQUIRED", "Log in to continue.");
        }

        var isAnonymous = credential?.Principal is null or Caller.Anonymous;
        if (isAnonymous && request.Http.Request.Method is not ("GET" or "HEAD"))
        {
            CheckCsrf(request.Http.Request);
        }
        else if (session is null && hasJsonBody)
        {
            request.RequireJsonContentType();
        }

        return session?.ListenerUser ?? (isAnonymous && !UsesTransport ? Anybody(access) : request.Caller.Shared(CreateUser));
    }

    /// <summary>Returns the session of the request's cookie, or null.</summary>
    /// <exception cref="ProblemException">The request is not a GET, and lacks the session's CSRF token.</exception>
    public Session? Authenticate(HttpRequest request)
    {
        var session = Find(request);
        if (session is not null && request.Method is not ("GET" or "HEAD"))
        {
            CheckCsrf(request);
        }

        return session;
    }

    /// <param name="session">Null for nobody's.</param>
    /// <param name="routes">What the API has.</param>
    /// <exception cref="ProblemException">The node does not serve clients yet: how they may log in is not known.</exception>
    public SessionInfo Describe(Session? session, IReadOnlyList<string> routes)
    {
        var access = Access();
        var mechanisms = access.Mechanisms;
        string[] ways = [.. Credentials.HasPasswords(mechanisms) ? ["password"] : Array.Empty<string>(),
            .. Credentials.HasTokens(mechanisms) ? ["token"] : Array.Empty<string>(),
            .. asksForCertificates && (UsesTransport || access.TakesDelegationTokens) ? ["certificate"] : Array.Empty<string>()];
        var isRequired = mechanisms.Count > 0 || ServiceAuthenticator.IsRequiredBy(host.ClientListener);
        return new SessionInfo(
            session?.Credential.Principal, ways, isRequired, options.ReadOnly, session?.Csrf ?? openCsrf, node.Version, node.ClusterId, node.NodeId,
            !isRequired ? "Authentication is disabled, so the console is only reachable from this machine." : null,
            routes)
        {
            Groups = session?.Credential.Groups.Names ?? [],
        };
    }

    /// <summary>Logs in at the cluster, and remembers it for the browser.</summary>
    /// <exception cref="ProblemException">The cluster refused, or there were too many tries.</exception>
    public async Task<Session> LogInAsync(HttpContext http, Login login)
    {
        var access = Access();
        if (access.Mechanisms.Count == 0)
        {
            throw ProblemException.BadInput(ServiceAuthenticator.IsRequiredBy(host.ClientListener)
                ? $"The listener {host.ClientListener.Name} accepts neither passwords nor tokens (console.client-listener)."
                : "Authentication is disabled; no login is needed.");
        }

        var address = http.Connection.RemoteIpAddress!;
        var from = address.ToString();
        var name = login.Token is { Length: > 0 } && login.Password is null ? login.Token : login.User ?? "";
        limit.Enter(from, name);
        await limit.SlowDownAsync(from).ConfigureAwait(false);
        await CheckCountAsync().ConfigureAwait(false);
        if (UsesTransport)
        {
            var verified = await Credentials.VerifyAsync(host, access, login, address, http.RequestAborted).ConfigureAwait(false);
            limit.Succeeded(from, name);
            return await BeginAsync(http, verified, null).ConfigureAwait(false);
        }

        var (user, ends) = await Credentials.LogInAsync(access, login, http.RequestAborted).ConfigureAwait(false);
        limit.Succeeded(from, name);
        return await BeginAsync(http, ServiceAuthenticator.Permanent(user.Principal!) with { Expires = ends }, user).ConfigureAwait(false);
    }

    /// <summary>Starts a session for a user whom the identity provider has authenticated.</summary>
    /// <exception cref="ProblemException">There are too many sessions.</exception>
    public async Task<Session> LogInAsync(HttpContext http, IProviderLogin login)
    {
        await CheckCountAsync().ConfigureAwait(false);
        return await BeginAsync(http, login.Credential, null, login).ConfigureAwait(false);
    }

    /// <summary>Who has shown a certificate need not do anything else to log in.</summary>
    /// <returns>Null for who has none.</returns>
    public async Task<Session?> FindOrLogInAsync(ServiceRequest request)
    {
        var http = request.Http;
        if (Find(http.Request) is { } session)
        {
            return session;
        }

        if (request.CertificatePrincipal is not { } principal || node.Access is not { } access
            || !(UsesTransport || access.TakesDelegationTokens))
        {
            return null;
        }

        await CheckCountAsync().ConfigureAwait(false);
        var user = UsesTransport ? null
            : await Credentials.LogInAsync(node, access, principal, options.SessionMaxMs, host.Time, http.RequestAborted)
                .ConfigureAwait(false);
        return await BeginAsync(http, ServiceAuthenticator.Permanent(principal), user).ConfigureAwait(false);
    }

    /// <exception cref="ProblemException">There are as many users as may be.</exception>
    private async Task CheckCountAsync()
    {
        await EndOldAsync().ConfigureAwait(false);
        if (sessions.Count >= options.MaxSessions)
        {
            throw new ProblemException(429, "TOO_MANY_SESSIONS", $"The limit of {options.MaxSessions} sessions has been reached.", "Try again later, or increase console.max-sessions.");
        }
    }

    private async Task<Session> BeginAsync(
        HttpContext http, VerifiedCredential login, ConsoleUser? listenerUser, IProviderLogin? provider = null)
    {
        var id = NewSecret();
        await EndAsync(http).ConfigureAwait(false);
        var session = new Session(login, options, host.Time, provider) { Csrf = NewSecret(), ListenerUser = listenerUser };
        sessions[Key(id)] = session;
        lock (gate)
        {
            sweeping ??= SweepAsync();
        }

        SetCookie(http.Response, id, (int)(options.SessionMaxMs / 1000));
        return session;
    }

    /// <summary>Ends the session of the browser, if it has one.</summary>
    /// <returns>The ended session, or null.</returns>
    public async Task<Session?> EndAsync(HttpContext http)
    {
        if (http.Request.Cookies[CookieName] is { } id && sessions.TryRemove(Key(id), out var session))
        {
            await session.DisposeAsync().ConfigureAwait(false);
            SetCookie(http.Response, "", 0);
            return session;
        }

        return null;
    }

    /// <exception cref="ProblemException">It does not come from our page.</exception>
    public void CheckCsrf(HttpRequest request)
    {
        if (!IsSame(request.Headers[CsrfHeader].ToString(), Find(request)?.Csrf ?? openCsrf))
        {
            throw new ProblemException(403, "CSRF", $"The {CsrfHeader} header is missing or invalid.", "Use the csrf field returned by GET /api/v1/session.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await (sweeping ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var session in sessions.Values)
        {
            await session.DisposeAsync().ConfigureAwait(false);
        }

        if (anybody is not null)
        {
            await anybody.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static ConsoleUser CreateUser(Caller caller) => new(caller.Principal, caller.BootstrapServers, null) { Connect = caller.Connect };

    private static string NewSecret() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));

    /// <summary>What is looked up is a hash, so that the time of a look-up says nothing of ids.</summary>
    private static string Key(string id) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    private static bool IsSame(string given, string expected) => CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(expected));

    private ConsoleAccess Access() => node.Access ?? throw ServiceException.NotServing(node.Health.Text);

    private ConsoleUser Anybody(ConsoleAccess access)
    {
        var known = anybody;
        if (known is not null)
        {
            return known;
        }

        var made = new ConsoleUser(null, access.BootstrapServers, access.Tls is null ? null : new ClientSecurity { Tls = access.Tls });
        return Interlocked.CompareExchange(ref anybody, made, null) ?? made;
    }

    private Session? Find(HttpRequest request)
    {
        if (request.Cookies[CookieName] is not { } id || !sessions.TryGetValue(Key(id), out var session) || session.HasEnded)
        {
            return null;
        }

        session.Use();
        return session;
    }

    /// <summary>Releases the credentials and connections of expired sessions even if no further request arrives.</summary>
    private async Task SweepAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(Math.Clamp(options.SessionIdleMs, 1, MaxSweepIntervalMs)), host.Time);
        while (await timer.WaitForNextTickAsync(stopping.Token).ConfigureAwait(false))
        {
            await EndOldAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask EndOldAsync()
    {
        foreach (var (key, session) in sessions)
        {
            if (session.HasEnded && sessions.TryRemove(key, out _))
            {
                await session.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private void SetCookie(HttpResponse response, string value, int seconds) =>
        response.Headers.Append("Set-Cookie", $"{CookieName}={value}; Path=/; Max-Age={seconds}; HttpOnly; SameSite=Strict{(response.HttpContext.Request.IsHttps ? "; Secure" : "")}");
}
