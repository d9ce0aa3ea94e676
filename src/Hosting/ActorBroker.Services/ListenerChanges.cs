using ActorBroker.Model.Options;

namespace ActorBroker.Services;

/// <summary>Applies the run-time changes of a Kafka listener's TLS settings to the services' ports.</summary>
/// <param name="current">Returns the node's current options; null while they are unknown.</param>
internal sealed class ListenerChanges(BrokerOptions started, Func<BrokerOptions?> current)
{
    private readonly ListenerOptions? followed =
        started.Listeners.Prepend(ConsoleListener.Choose(started)).FirstOrDefault(static listener => listener.Tls is not null);

    /// <summary>Changes what a port has shared with the listener at the start. Returns null while the changes are unknown.</summary>
    public TlsOptions? ApplyTo(TlsOptions initial)
    {
        if (current() is not { } live)
        {
            return null;
        }

        var own = initial == started.Amqp.Tls ? live.Amqp.Tls!
            : initial == started.Mqtt.Tls ? live.Mqtt.Tls!
            : initial == started.Console.Tls ? live.Console.Tls!
            : initial;
        if (followed?.Tls is not { } before || live.Listeners.First(listener => listener.Name == followed.Name).Tls is not { } now)
        {
            return own;
        }

        // A SASL listener starts without the section's client-auth, but a later demand for certificates is meant for all ports.
        var isTightened = own.TrustStore == before.TrustStore && before.ClientAuthentication != ClientAuthentication.Required
            && now.ClientAuthentication == ClientAuthentication.Required;
        return own with
        {
            KeyStore = (own.KeyStore == before.KeyStore ? now : own).KeyStore,
            TrustStore = (own.TrustStore == before.TrustStore ? now : own).TrustStore,
            ClientAuthentication =
                (isTightened || own.ClientAuthentication == before.ClientAuthentication ? now : own).ClientAuthentication,
            Protocols = (own.Protocols.SequenceEqual(before.Protocols) ? now : own).Protocols,
            CipherSuites = (own.CipherSuites.SequenceEqual(before.CipherSuites) ? now : own).CipherSuites,
        };
    }
}
