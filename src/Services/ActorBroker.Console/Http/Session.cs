using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;

namespace ActorBroker.WebConsole.Http;

/// <summary>A browser's login.</summary>
internal sealed class Session : IAsyncDisposable
{
    private readonly TimeProvider time;
    private long lastUsedMs;
    private volatile bool isClosed;

    public Session(VerifiedCredential login, ConsoleOptions options, TimeProvider time)
    {
        (this.time, lastUsedMs) = (time, time.NowMs());
        var latest = time.GetUtcNow().AddMilliseconds(options.SessionMaxMs);
        Credential = new VerifiedCredential(
            login.Principal, login.Expires < latest ? login.Expires : latest,
            () => !isClosed && time.NowMs() - Volatile.Read(ref lastUsedMs) <= options.SessionIdleMs && login.IsCurrent());
    }

    /// <summary>Gets a credential that is valid until logout, expiry or a change of the password.</summary>
    public VerifiedCredential Credential { get; }

    /// <summary>Gets the token that the page must send with each change.</summary>
    public required string Csrf { get; init; }

    /// <summary>Gets the user's own clients, if the in-process transport was unavailable at login.</summary>
    public ConsoleUser? ListenerUser { get; init; }

    public bool HasEnded => !Credential.IsValid(time);

    public void Use() => Volatile.Write(ref lastUsedMs, time.NowMs());

    public ValueTask DisposeAsync()
    {
        isClosed = true;
        return ListenerUser?.DisposeAsync() ?? ValueTask.CompletedTask;
    }
}

/// <summary>What a login needs: a name with a password, or a token.</summary>
public sealed record Login(string? User = null, string? Password = null, string? Token = null);

/// <summary>What the page has to know first.</summary>
/// <param name="Principal">Null when nobody has logged in.</param>
/// <param name="MayLogIn"><c>password</c>, <c>token</c> and <c>certificate</c>, where the node takes them.</param>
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
}
