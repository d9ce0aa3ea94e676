namespace ActorBroker.WebConsole.Http;

/// <summary>A login, from one browser.</summary>
/// <param name="Csrf">What only our page knows, and shows with each change.</param>
/// <param name="Ends">When it is over whatever happens: the end of the token, or of the longest session.</param>
internal sealed record Session(ConsoleUser User, string Csrf, DateTimeOffset Ends)
{
    private long lastUsedTicks = DateTimeOffset.UtcNow.Ticks;

    public bool HasEnded(DateTimeOffset now, TimeSpan idle) => now >= Ends || now.Ticks - Interlocked.Read(ref lastUsedTicks) > idle.Ticks;

    public void Use(DateTimeOffset now) => Interlocked.Exchange(ref lastUsedTicks, now.Ticks);
}

/// <summary>What a login needs: a name with a password, or a token.</summary>
public sealed record Login(string? User = null, string? Password = null, string? Token = null);

/// <summary>What the page has to know first.</summary>
/// <param name="Principal">Null when nobody has logged in.</param>
/// <param name="MayLogIn"><c>password</c>, <c>token</c> and <c>certificate</c>, where the node takes them.</param>
/// <param name="Csrf">Goes into the header <c>X-CSRF-Token</c> of each request that changes something.</param>
/// <param name="Notice">What users should know of the console's safety; null for nothing.</param>
/// <param name="Routes">What the API has, as <c>GET /topics</c>.</param>
public sealed record SessionInfo(string? Principal, IReadOnlyList<string> MayLogIn, bool LoginRequired, bool ReadOnly, string Csrf, string Version, string ClusterId, int NodeId, string? Notice, IReadOnlyList<string> Routes);
