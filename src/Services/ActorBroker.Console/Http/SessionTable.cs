using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Model.Options;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>Who has logged in at this node. Sessions are in memory only, and end with the web server.</summary>
/// <param name="asksForCertificates">Whether browsers may show certificates.</param>
internal sealed class SessionTable(ConsoleOptions options, IConsoleNode node, bool asksForCertificates) : IAsyncDisposable
{
    public const string CsrfHeader = "X-CSRF-Token";

    private const long MaxSweepIntervalMs = 5_000;

    private readonly ConcurrentDictionary<string, Session> sessions = [];
    private readonly LoginLimit limit = new(TimeProvider.System);
    private readonly string openCsrf = NewSecret();
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock gate = new();
    private Task? sweeping;
    private ConsoleUser? anybody;

    /// <summary>Whether somebody is logged in.</summary>
    public bool HasSessions => !sessions.IsEmpty;

    /// <summary>Another port of this machine may be another node's console, and browsers keep cookies by host only.</summary>
    private string CookieName => $"actorbroker-{node.NodeId}";

    /// <summary>Who asks.</summary>
    /// <exception cref="ProblemException">Nobody has logged in, or the request does not come from our page.</exception>
    public async ValueTask<ConsoleUser> FindAsync(HttpRequest request, bool isChange)
    {
        var access = Access();
        await EndOldAsync().ConfigureAwait(false);
        var session = Find(request);
        if (session is null && access.Mechanisms.Count > 0)
        {
            throw new ProblemException(401, "LOGIN_REQUIRED", "log in first");
        }

        if (isChange && !IsSame(request.Headers[CsrfHeader].ToString(), session?.Csrf ?? openCsrf))
        {
            throw new ProblemException(403, "CSRF", $"a request that changes something carries the header {CsrfHeader}", "GET /api/v1/session has its value in csrf");
        }

        return session?.User ?? Anybody(access);
    }

    /// <param name="session">Null for nobody's.</param>
    /// <param name="routes">What the API has.</param>
    /// <exception cref="ProblemException">The node does not serve clients yet: how they may log in is not known.</exception>
    public SessionInfo Describe(Session? session, IReadOnlyList<string> routes)
    {
        var access = Access();
        var mechanisms = access.Mechanisms;
        string[] ways = [.. Credentials.HasPasswords(mechanisms) ? ["password"] : Array.Empty<string>(), .. Credentials.HasTokens(mechanisms) ? ["token"] : Array.Empty<string>(), .. asksForCertificates && access.TakesDelegationTokens ? ["certificate"] : Array.Empty<string>()];
        return new SessionInfo(
            session?.User.Principal, ways, mechanisms.Count > 0, options.ReadOnly, session?.Csrf ?? openCsrf, node.Version, node.ClusterId, node.NodeId,
            mechanisms.Count == 0 ? "Nobody has to log in here, so the console can be reached from this machine only." : null,
            routes);
    }

    /// <summary>Logs in at the cluster, and remembers it for the browser.</summary>
    /// <exception cref="ProblemException">The cluster refused, or there were too many tries.</exception>
    public async Task<Session> LogInAsync(HttpContext http, Login login)
    {
        var access = Access();
        if (access.Mechanisms.Count == 0)
        {
            throw ProblemException.BadInput("nobody needs to log in here");
        }

        var from = http.Connection.RemoteIpAddress?.ToString() ?? "";
        limit.Enter(from);
        await CheckCountAsync().ConfigureAwait(false);
        var (user, ends) = await Credentials.LogInAsync(access, login, http.RequestAborted).ConfigureAwait(false);
        limit.Succeeded(from);
        return await BeginAsync(http, user, ends).ConfigureAwait(false);
    }

    /// <summary>Who has shown a certificate need not do anything else to log in.</summary>
    /// <returns>Null for who has none.</returns>
    public async Task<Session?> FindOrLogInAsync(HttpContext http)
    {
        if (Find(http.Request) is { } session)
        {
            return session;
        }

        if (http.Features.Get<ConnectionPrincipal>() is not { Name: var principal } || node.Access is not { TakesDelegationTokens: true } access)
        {
            return null;
        }

        await CheckCountAsync().ConfigureAwait(false);
        return await BeginAsync(http, await Credentials.LogInAsync(node, access, principal, options.SessionMaxMs, http.RequestAborted).ConfigureAwait(false), null).ConfigureAwait(false);
    }

    /// <exception cref="ProblemException">There are as many users as may be.</exception>
    private async Task CheckCountAsync()
    {
        await EndOldAsync().ConfigureAwait(false);
        if (sessions.Count >= options.MaxSessions)
        {
            throw new ProblemException(429, "TOO_MANY_SESSIONS", $"{options.MaxSessions} users have logged in already", "console.max-sessions allows more");
        }
    }

    /// <param name="ends">When the login is over; null for no end of its own.</param>
    private async Task<Session> BeginAsync(HttpContext http, ConsoleUser user, DateTimeOffset? ends)
    {
        var id = NewSecret();
        var longest = DateTimeOffset.UtcNow.AddMilliseconds(options.SessionMaxMs);
        await EndAsync(http).ConfigureAwait(false);
        var session = new Session(user, NewSecret(), ends < longest ? ends.Value : longest);
        sessions[Key(id)] = session;
        lock (gate)
        {
            sweeping ??= SweepAsync();
        }

        SetCookie(http.Response, id, (int)(options.SessionMaxMs / 1000));
        return session;
    }

    /// <summary>Ends the session of the browser, if it has one.</summary>
    public async Task EndAsync(HttpContext http)
    {
        if (http.Request.Cookies[CookieName] is { } id && sessions.TryRemove(Key(id), out var session))
        {
            await session.User.DisposeAsync().ConfigureAwait(false);
            SetCookie(http.Response, "", 0);
        }
    }

    /// <exception cref="ProblemException">It does not come from our page.</exception>
    public void CheckCsrf(HttpRequest request)
    {
        if (!IsSame(request.Headers[CsrfHeader].ToString(), Find(request)?.Csrf ?? openCsrf))
        {
            throw new ProblemException(403, "CSRF", $"this request carries the header {CsrfHeader}", "GET /api/v1/session has its value in csrf");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await (sweeping ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var session in sessions.Values)
        {
            await session.User.DisposeAsync().ConfigureAwait(false);
        }

        if (anybody is not null)
        {
            await anybody.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static string NewSecret() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));

    /// <summary>What is looked up is a hash, so that the time of a look-up says nothing of ids.</summary>
    private static string Key(string id) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    private static bool IsSame(string given, string expected) => CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(expected));

    private ConsoleAccess Access() => node.Access ?? throw ProblemException.NotServing(node.Health.Text);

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
        var now = DateTimeOffset.UtcNow;
        if (request.Cookies[CookieName] is not { } id || !sessions.TryGetValue(Key(id), out var session) || session.HasEnded(now, Idle))
        {
            return null;
        }

        session.Use(now);
        return session;
    }

    private TimeSpan Idle => TimeSpan.FromMilliseconds(options.SessionIdleMs);

    /// <summary>Releases the credentials and connections of expired sessions even if no further request arrives.</summary>
    private async Task SweepAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(Math.Clamp(options.SessionIdleMs, 1, MaxSweepIntervalMs)));
        while (await timer.WaitForNextTickAsync(stopping.Token).ConfigureAwait(false))
        {
            await EndOldAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask EndOldAsync()
    {
        foreach (var (key, session) in sessions)
        {
            if (session.HasEnded(DateTimeOffset.UtcNow, Idle) && sessions.TryRemove(key, out _))
            {
                await session.User.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private void SetCookie(HttpResponse response, string value, int seconds) =>
        response.Headers.Append("Set-Cookie", $"{CookieName}={value}; Path=/; Max-Age={seconds}; HttpOnly; SameSite=Strict{(response.HttpContext.Request.IsHttps ? "; Secure" : "")}");
}
