using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Wire;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Security;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Routing;

/// <summary>The credentials of one connection: its SASL login, and the tokens that it has put on <c>$cbs</c>.</summary>
/// <param name="client">The connection, which operators see once it has a user.</param>
internal sealed class ConnectionAccess(ClientEndpoint endpoint, IMessagingClient client)
{
    /// <summary>The mechanism by which .NET's SDKs announce that tokens follow.</summary>
    public const string ClaimsMechanism = "MSSBCBS";

    private const string HostPrefix = "vhost:";
    private const int MaxPathLength = 1024;

    private readonly SharedAccessKeys keys = new(endpoint.Context);
    private readonly Dictionary<string, AccessGrant> grants = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<Caller, Task<LinkUser>> opening = [];
    private readonly List<LinkUser> users = [];
    private CancellationTokenRegistration queuesStopping;
    private List<AccessGrant> keyLogins = [];
    private readonly AmqpLogin passwords = new(endpoint);
    private Caller? login;
    private bool isLoginImplied;
    private bool usesTokens;
    private bool isListed;
    private bool isClosed;

    /// <summary>Gets the users that have been authenticated, in order.</summary>
    public IReadOnlyList<LinkUser> Users => users;

    /// <summary>Gets whether the client has presented valid credentials, or needs none.</summary>
    public bool IsTrusted => users.Count > 0;

    /// <summary>Gets the virtual host that the client has named, as RabbitMQ's clients do; null if it has named none.</summary>
    public string? NamedHost { get; private set; }

    /// <summary>Gets whether the connection is in the default virtual host, which alone has entities and hubs.</summary>
    public bool HasEntities => NamedHost is null or VirtualHostDefinition.Default;

    public string[] Mechanisms => ["PLAIN", ClaimsMechanism, "ANONYMOUS", .. endpoint.IsTls ? ["EXTERNAL"] : Array.Empty<string>()];

    /// <summary>Verifies a SASL response. After a mechanism without credentials, links need tokens.</summary>
    /// <exception cref="Exception">The client is rejected, or the node is unavailable.</exception>
    public async Task LoginAsync(string mechanism, byte[] response)
    {
        usesTokens = mechanism == ClaimsMechanism;
        if (!Mechanisms.Contains(mechanism))
        {
            throw Denied($"The SASL mechanism '{mechanism}' is not supported.");
        }

        if (mechanism == "PLAIN")
        {
            await LoginWithPasswordAsync(response);
        }
        else if (mechanism == "EXTERNAL" && endpoint.HasCertificate)
        {
            login = await endpoint.AuthenticateAsync(null);
        }
    }

    /// <summary>Starts the services for a client that has logged in, or that needs no credentials.</summary>
    /// <param name="hostName">The host name of the client's open, which selects a virtual host if it starts with <c>vhost:</c>.</param>
    public async Task OpenAsync(string? hostName)
    {
        NamedHost = hostName?.StartsWith(HostPrefix, StringComparison.Ordinal) == true ? hostName[HostPrefix.Length..] : null;
        if (login is null && keyLogins is [] && !usesTokens && keys.IsOpen)
        {
            (login, isLoginImplied) = (await endpoint.AuthenticateAsync(null), true);
        }

        if (login is null && !HasEntities)
        {
            throw Denied($"The virtual host '{NamedHost}' needs a user's password or certificate. Keys and tokens open only '/'.");
        }

        await (login is not null ? UserOfAsync(login) : keyLogins is [var first, ..] ? UserOfAsync(first) : Task.CompletedTask);
    }

    /// <summary>Verifies a token, and stores it for the links to a path and below. It replaces the path's earlier token.</summary>
    public async Task PutTokenAsync(string path, string? token)
    {
        usesTokens = true;
        var grant = path.Length <= MaxPathLength
            ? await keys.VerifyAsync(token, path, endpoint.Remote.Address)
            : throw new ConditionException(Conditions.ArgumentError, $"An audience can have at most {MaxPathLength} characters.");
        var maxTokens = endpoint.Context.Options.Amqp.MaxConsumers;
        if (grants.Count >= maxTokens && !grants.ContainsKey(path)
            && grants.Where(static one => !one.Value.IsValid()).ToList().Count(one => grants.Remove(one.Key)) == 0)
        {
            throw ConditionException.OverLimit($"A connection can have at most {maxTokens} tokens (amqp.max-consumers).");
        }

        grants[path] = grant;
        await UserOfAsync(grant);
    }

    /// <summary>Verifies a token that a single request carries.</summary>
    public async Task<LinkUser> VerifyAsync(string path, string token) =>
        await UserOfAsync(await keys.VerifyAsync(token, path, endpoint.Remote.Address));

    /// <summary>Returns the user for a path, and a check that throws when that user's token has expired without a renewal.</summary>
    public async Task<(LinkUser User, Action Check)> AuthorizeAsync(string path)
    {
        if (path.Length > MaxPathLength)
        {
            throw new ConditionException(Conditions.InvalidField, $"An address can have at most {MaxPathLength} characters.");
        }

        if (FindGrant(path, null) is { } grant)
        {
            return (await UserOfAsync(grant), () => grant = grant.IsValid() ? grant
                : FindGrant(path, grant.User) ?? throw Denied($"ExpiredToken: The token for '{path}' has expired, or its key is gone."));
        }

        return login is not null && !(isLoginImplied && usesTokens)
            ? (await UserOfAsync(login), static () => { })
            : throw Denied($"Unauthorized access to '{path}'. Put a valid token for it on $cbs, or authenticate with SASL PLAIN.");
    }

    /// <summary>Returns the authenticated user. Keys and tokens are excluded, because they are scoped to paths.</summary>
    /// <param name="purpose">What the client wants, for the error.</param>
    public Task<LinkUser> RequireLoginAsync(string purpose) => login is not null && !(isLoginImplied && usesTokens)
        ? UserOfAsync(login)
        : throw ConditionException.Unsupported($"{purpose} needs a user's password or certificate, not a shared access key or its token.");

    /// <summary>Replaces the login's token, which must belong to the same principal.</summary>
    public async Task RenewAsync(byte[] token)
    {
        try
        {
            await passwords.RenewAsync(token);
        }
        catch (AmqpException error)
        {
            throw Denied(error.Message);
        }
    }

    public async Task CloseAsync()
    {
        isClosed = true;
        await Task.WhenAll(users.ConvertAll(static user => user.Session.DisposeAsync().AsTask()));
        queuesStopping.Unregister();
    }

    private static ConditionException Denied(string reason) => new(Conditions.Unauthorized, reason, 401);

    private async Task LoginWithPasswordAsync(byte[] response)
    {
        try
        {
            if (System.Text.Encoding.UTF8.GetString(response).Split('\0') is [_, var name, var key])
            {
                keyLogins = await keys.VerifyPasswordAsync(name, key);
            }

            if (keyLogins is [var first, ..])
            {
                await endpoint.AdmitAsync(first.User);
                return;
            }

            login = await passwords.AuthenticateAsync("PLAIN", response);
        }
        catch (AmqpException error)
        {
            throw Denied(error.Message);
        }
    }

    private AccessGrant? FindGrant(string path, AdmittedUser? user)
    {
        for (var scope = path; ; scope = scope[..Math.Max(0, scope.LastIndexOf('/'))])
        {
            if (grants.GetValueOrDefault(scope) is { } grant && Applies(grant))
            {
                return grant;
            }

            if (scope is "")
            {
                return keyLogins.Find(Applies);
            }
        }

        bool Applies(AccessGrant grant) => (user ?? grant.User) == grant.User && grant.Covers(path) && grant.IsValid();
    }

    private async Task<LinkUser> UserOfAsync(AccessGrant grant) => await UserOfAsync(await endpoint.AdmitAsync(grant.User));

    private Task<LinkUser> UserOfAsync(Caller caller) =>
        opening.GetValueOrDefault(caller) is { IsFaulted: false, IsCanceled: false } known
            ? known
            : opening[caller] = CreateUserAsync(caller);

    private async Task<LinkUser> CreateUserAsync(Caller caller)
    {
        var context = endpoint.Context;
        var queues = (await context.Services.GetAsync<QueueService>(QueueService.Name, context.Stopping))!;
        await queues.CheckAccessAsync(caller, NamedHost);
        ObjectDisposedException.ThrowIf(isClosed, this);
        var session = new QueueSession(queues, caller, NamedHost ?? VirtualHostDefinition.Default, isListed ? null : client);
        if (!isListed)
        {
            queuesStopping = queues.Context.Stopping.Register(() => client.Disconnect("The node is stopping."));
        }

        isListed = true;
        users.Add(new(context, caller, queues, session, ""));
        return users[^1];
    }
}
