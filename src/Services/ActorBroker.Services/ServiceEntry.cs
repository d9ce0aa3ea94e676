using ActorBroker.Model.Options;
using ActorBroker.Node;

namespace ActorBroker.Services;

/// <summary>Declares a service without loading its assembly.</summary>
/// <param name="Name">The name in logs and metrics, which is also that of its settings section.</param>
/// <param name="Prefix">The path prefix on the console's port.</param>
/// <param name="Create">Creates the <see cref="Http.INodeService"/>. Naming that type here would load the HTTP host.</param>
internal sealed record ServiceEntry(string Name, string Prefix, bool IsEnabled, Func<Func<BrokerNode?>, object> Create)
{
    /// <summary>Gets the address of the service's own port, where its routes have no prefix; null for none.</summary>
    public HostPort? Listener { get; init; }

    /// <summary>Gets a topic whose existence starts the service without a request, so that it resumes background work.</summary>
    public string? ActivationTopic { get; init; }
}
