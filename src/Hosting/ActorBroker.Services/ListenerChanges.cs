using ActorBroker.Model.Options;

namespace ActorBroker.Services;

/// <summary>Applies the run-time changes of a Kafka listener's TLS settings to the services' ports.</summary>
/// <param name="current">Returns the node's current options; null while they are unknown.</param>
internal sealed class ListenerChanges(BrokerOptions started, Func<BrokerOptions?> current)
{
    private readonly ListenerOptions? followed =
        started.Listeners.Prepend(ConsoleListener.Choose(started)).FirstOrDefault(static listener => listener.Tls is not null);

    /// <summary>Changes what a port has shared with the listener at the start. Returns null while the changes are unknown.</summary>
    public TlsOptions? ApplyTo(TlsOptions own) => followed?.Tls is not { } before ? own
        : current()?.Listeners.First(listener => listener.Name == followed.Name).Tls is not { } now ? null
        : own with
        {
            KeyStore = (own.KeyStore == before.KeyStore ? now : own).KeyStore,
            TrustStore = (own.TrustStore == before.TrustStore ? now : own).TrustStore,
            ClientAuthentication = (own.ClientAuthentication == before.ClientAuthentication ? now : own).ClientAuthentication,
            Protocols = (own.Protocols.SequenceEqual(before.Protocols) ? now : own).Protocols,
            CipherSuites = (own.CipherSuites.SequenceEqual(before.CipherSuites) ? now : own).CipherSuites,
        };
}
