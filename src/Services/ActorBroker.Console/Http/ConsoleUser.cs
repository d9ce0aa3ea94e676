using ActorBroker.Client;

namespace ActorBroker.WebConsole.Http;

/// <summary>
/// A user of the console. All clients act as this user, so the cluster's ACLs apply.
/// </summary>
internal sealed class ConsoleUser : IAsyncDisposable
{
    private readonly Lazy<KafkaAdmin> admin;
    private readonly CancellationTokenSource ended = new();

    /// <param name="principal">Null where nobody logs in.</param>
    public ConsoleUser(string? principal, string bootstrapServers, ClientSecurity? security)
    {
        (Principal, BootstrapServers, Security) = (principal, bootstrapServers, security);
        admin = new(() => new KafkaAdmin(new ClientOptions
        {
            BootstrapServers = BootstrapServers,
            Security = Security,
            Connect = Connect,
            ClientId = ClientId,
            ApiTimeoutMs = 15_000,
            BootstrapTimeoutMs = 10_000,
            RequestTimeoutMs = 15_000,
        }));
    }

    /// <summary>As <c>User:alice</c>; null where nobody logs in.</summary>
    public string? Principal { get; }

    /// <summary>For consumers and producers of endpoints: with it, <see cref="Security"/> and <see cref="ClientId"/> they act as this user.</summary>
    public string BootstrapServers { get; }

    public ClientSecurity? Security { get; }

    /// <summary>Gets the in-process transport; null if the clients log in through a listener with <see cref="Security"/>.</summary>
    public Func<string, int, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <summary>By which the cluster's log, quotas and audit know the console.</summary>
    public string ClientId => "actorbroker-console";

    /// <summary>Shared by all requests of the user; safe for several at once.</summary>
    public KafkaAdmin Admin => admin.Value;

    /// <summary>Gets a token that is canceled on logout or expiry, so that no stream keeps using the credentials.</summary>
    public CancellationToken Ended => ended.Token;

    public async ValueTask DisposeAsync()
    {
        await ended.CancelAsync().ConfigureAwait(false);
        if (admin.IsValueCreated)
        {
            await admin.Value.DisposeAsync().ConfigureAwait(false);
        }
    }
}
