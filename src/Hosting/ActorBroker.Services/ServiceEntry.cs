using ActorBroker.Model.Options;
using ActorBroker.Node;

namespace ActorBroker.Services;

/// <summary>Declares a service without loading its assembly.</summary>
/// <param name="Name">The name in logs and metrics, which is also that of its settings section.</param>
/// <param name="Prefix">The path prefix on the console's port; null for a service without HTTP routes there.</param>
/// <param name="Create">Creates the <see cref="INodeService"/>. Naming that type here would load the runtime.</param>
internal sealed record ServiceEntry(string Name, string? Prefix, bool IsEnabled, Func<Func<BrokerNode?>, object> Create)
{
    /// <summary>Gets the address of the service's own HTTP port, where its routes have no prefix; null for none.</summary>
    public HostPort? Listener { get; init; }

    /// <summary>Gets the setting that <see cref="Listener"/> comes from.</summary>
    public string ListenerSetting { get; init; } = $"{Name}.listener";

    /// <summary>Gets whether the service has no routes on the console's port, and authenticates its requests itself.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>Gets the HTTP ports of an exclusive service that does not use another's. One without an address stays closed.</summary>
    public IReadOnlyList<(string Setting, HostPort? Address, TlsOptions? Tls)> HttpPorts { get; init; } = [];

    /// <summary>Gets the ports and limits of a <see cref="Runtime.Listeners.IConnectionService"/>; null for other services.</summary>
    public ServiceProtocol? Protocol { get; init; }

    /// <summary>Gets a topic whose existence starts the service without a request, so that it resumes background work.</summary>
    public string? ActivationTopic { get; init; }

    /// <summary>Gets whether the service starts as soon as the node is ready, because its settings ask for background work.</summary>
    public bool StartsWithNode { get; init; }
}

/// <summary>A service's own wire protocol.</summary>
/// <param name="Ports">The addresses to listen on, each with its TLS settings, or null for plaintext.</param>
/// <param name="MaxConnections">The limit for all these ports of a node together.</param>
internal sealed record ServiceProtocol(IReadOnlyList<(HostPort Address, TlsOptions? Tls)> Ports, int MaxConnections)
{
    /// <summary>Gets the time that a client has to authenticate, after its TLS handshake.</summary>
    public int LoginTimeoutMs { get; init; } = 10_000;

    /// <summary>Gets each port's setting; null if they are the service's listener and tls-listener.</summary>
    public IReadOnlyList<string>? Settings { get; init; }
}
