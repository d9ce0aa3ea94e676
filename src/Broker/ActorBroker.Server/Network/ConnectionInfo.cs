using System.Net;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Network;

/// <summary>Who is at the other end of a connection, for handlers and logs.</summary>
/// <param name="id">Counts the connections of this process.</param>
/// <param name="listener">Where the client came in; answers with addresses give the advertised ones of the same listener name.</param>
/// <param name="remote">The client's address.</param>
/// <param name="stopping">The node takes no more requests: see <see cref="Stopping"/>.</param>
public sealed class ConnectionInfo(long id, ListenerOptions listener, IPEndPoint remote, CancellationToken stopping)
{
    private readonly Lock gate = new();
    private Tuple<Principal, Creator>? creator;
    private Action? closed;
    private volatile bool isClosed;
    private bool hasProgress;

    public long Id { get; } = id;

    public ListenerOptions Listener { get; } = listener;

    public IPEndPoint Remote { get; } = remote;

    /// <summary>Whose rights count for the connection's requests.</summary>
    public Principal Principal { get; private set; } = Principal.Anonymous;

    /// <summary>How the client proved that; null when it did not have to, or has not yet.</summary>
    public Authentication? Authentication { get; private set; }

    /// <summary>Gets or sets the host to advertise to this client instead of the listener's. Only a standalone node has one.</summary>
    internal string? RouteHost { get; set; }

    /// <summary>The logins of the connection; null where clients do not log in.</summary>
    internal SaslConversation? Sasl { get; init; }

    /// <summary>Gets whether a service acts as the node itself, which has no quotas.</summary>
    internal bool IsNode { get; init; }

    /// <inheritdoc cref="Model.Services.CallerIdentity.Appends"/>
    internal Model.Services.WriteOrigin? Appends { get; init; } = Model.Services.WriteOrigin.Caller;

    /// <summary>Gets whether a service has opened the connection. The client's connection to that service is what counts.</summary>
    internal bool IsOfService { get; init; }

    /// <summary>Gets or sets the connection's share of the node's budget; null if it has no socket of its own.</summary>
    internal Platform.ConnectionLease? Lease { get; set; }

    /// <inheritdoc cref="CallerIdentity.Origin"/>
    internal CallerOrigin? Origin { get; init; }

    /// <summary>What the client calls itself in ApiVersions (KIP-511); null before, or from older clients.</summary>
    public string? ClientSoftwareName { get; set; }

    /// <inheritdoc cref="ClientSoftwareName"/>
    public string? ClientSoftwareVersion { get; set; }

    /// <summary>Gets the state that separates the client's offset resets from its ordinary commits.</summary>
    internal Auditing.OffsetResetAudit Resets => LazyInitializer.EnsureInitialized(ref field, static () => new());

    /// <summary>Gets whether the client is ActorBroker's, of any release. Its commands, links and services all use that client.</summary>
    internal bool IsOwnClient => ClientSoftwareName == "actorbroker-client";

    /// <summary>Whether answers have nobody to go to any more; a parked request may be given up then (it must still be completed).</summary>
    public bool IsClosed => isClosed;

    /// <summary>Requests that wait for something to happen are to be answered as things are, since the node stops.</summary>
    public CancellationToken Stopping { get; } = stopping;

    internal RefusedBatches RefusedBatches { get; } = new();

    /// <summary>Gets or sets the cache of <see cref="ClientLabel.Of"/>.</summary>
    internal ClientLabel.Cached? Label { get; set; }

    /// <summary>The last one of the connection that was asked for metrics; null for none.</summary>
    internal Guid? TelemetryClient { get; set; }

    /// <summary>The client has proved who it is.</summary>
    internal void Authenticate(Principal principal, Authentication authentication) => (Principal, Authentication) = (principal, authentication);

    /// <summary>Has something done when the connection has ended: at once when it has already. Must be short and must not throw.</summary>
    internal void WhenClosed(Action action)
    {
        lock (gate)
        {
            if (!isClosed)
            {
                closed += action;
                return;
            }
        }

        action();
    }

    /// <summary>Records that the client has fetched records, or has produced records that all in-sync replicas hold.</summary>
    internal void NoteProgress() => Volatile.Write(ref hasProgress, true);

    /// <summary>Returns whether the client has made progress since the last call.</summary>
    internal bool TakeProgress() => Interlocked.Exchange(ref hasProgress, false);

    internal void MarkClosed()
    {
        lock (gate)
        {
            isClosed = true;
        }

        closed?.Invoke();
    }

    public override string ToString() => $"{Remote} (listener {Listener.Name}, connection {Id})";

    /// <summary>Returns this connection's client. It is cached, because each commit and heartbeat needs it.</summary>
    internal Creator CreatorOf(string clientId) => creator is var (user, known) && user == Principal && known.ClientId == clientId
        ? known
        : (creator = new(Principal, new($"{Principal}", clientId, $"{Remote.Address}"))).Item2;
}
