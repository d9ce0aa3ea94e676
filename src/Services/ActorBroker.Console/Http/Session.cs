using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;

namespace ActorBroker.WebConsole.Http;

/// <summary>A browser's login.</summary>
internal sealed class Session : IAsyncDisposable
{
    private readonly VerifiedCredential login;
    private readonly TimeProvider time;
    private readonly DateTimeOffset expires;
    private readonly long idleMs;
    private readonly CancellationTokenSource closed = new();
    private readonly Task renewal;
    private long lastUsedMs;

    public Session(VerifiedCredential login, ConsoleOptions options, TimeProvider time, IProviderLogin? provider = null)
    {
        (this.login, this.time, lastUsedMs, idleMs, Provider) = (login, time, time.NowMs(), options.SessionIdleMs, provider);
        var latest = time.GetUtcNow().AddMilliseconds(options.SessionMaxMs);
        expires = login.Expires < latest ? login.Expires.Value : latest;
        using (ExecutionContext.SuppressFlow()) // The renewal outlives the request.
        {
            renewal = provider is null ? Task.CompletedTask : Task.Run(() => provider.RenewAsync(closed.Token));
        }
    }

    /// <summary>Gets a credential that is valid until logout, expiry, or a change of the password or the groups.</summary>
    public VerifiedCredential Credential
    {
        get
        {
            var current = Provider?.Credential ?? login;
            return current with { Expires = expires, IsCurrent = () => IsOpen && current.IsCurrent() };
        }
    }

    /// <summary>Gets the login at the identity provider; null unless the session uses single sign-on.</summary>
    public IProviderLogin? Provider { get; }

    /// <summary>Gets the token that the page must send with each change.</summary>
    public required string Csrf { get; init; }

    /// <summary>Gets the user's own clients, if the in-process transport was unavailable at login.</summary>
    public ConsoleUser? ListenerUser { get; init; }

    public bool HasEnded => !(IsOpen && time.GetUtcNow() < expires && (Provider?.IsActive ?? login.IsCurrent()));

    private bool IsOpen => !closed.IsCancellationRequested && time.NowMs() - Volatile.Read(ref lastUsedMs) <= idleMs;

    public void Use() => Volatile.Write(ref lastUsedMs, time.NowMs());

    public async ValueTask DisposeAsync()
    {
        await closed.CancelAsync().ConfigureAwait(false);
        await renewal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ListenerUser is { } user)
        {
            await user.DisposeAsync().ConfigureAwait(false);
        }
    }
}

/// <summary>What a login needs: a name with a password, or a token.</summary>
public sealed record Login(string? User = null, string? Password = null, string? Token = null);

/// <summary>What the page has to know first.</summary>
/// <param name="Principal">Null when nobody has logged in.</param>
/// <param name="MayLogIn"><c>password</c>, <c>token</c>, <c>certificate</c> and <c>sso</c>, where the node takes them.</param>
/// <param name="Csrf">Goes into the header <c>X-CSRF-Token</c> of each request that changes something.</param>
/// <param name="Notice">What users should know of the console's safety; null for nothing.</param>
/// <param name="Routes">What the API has, as <c>GET /topics</c>.</param>
public sealed record SessionInfo(string? Principal, IReadOnlyList<string> MayLogIn, bool LoginRequired, bool ReadOnly, string Csrf,
    string Version, string ClusterId, int NodeId, string? Notice, IReadOnlyList<string> Routes)
{
    /// <summary>Gets whether records use <c>console.schema-registry</c> instead of the built-in registry.</summary>
    public bool ExternalSchemaRegistry { get; init; }

    /// <summary>Gets whether this node serves Connect's REST API.</summary>
    public bool Connect { get; init; }

    /// <summary>Gets whether this node serves the SQL REST API.</summary>
    public bool Sql { get; init; }

    /// <summary>Gets whether this node serves RabbitMQ's management API.</summary>
    public bool Queues { get; init; }

    /// <summary>Gets the user's groups, for which ACLs name <c>Group:NAME</c>.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>Gets the URL that starts single sign-on; null if it is disabled.</summary>
    public string? SsoUrl { get; init; }

    /// <summary>Gets why the browser's last single sign-on failed. It is returned once.</summary>
    public string? SsoError { get; init; }

    /// <summary>Gets the URL that completes a logout at the identity provider. Only the response to a logout has it.</summary>
    public string? LogoutUrl { get; init; }
}
