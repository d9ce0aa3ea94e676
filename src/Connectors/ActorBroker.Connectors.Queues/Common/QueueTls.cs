using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Queues.Common;

/// <summary>The stores of a queue source. The host name is always verified.</summary>
internal interface IQueueTlsOptions
{
    string TrustStore { get; }

    string TrustStorePassword { get; }

    string KeyStore { get; }

    string KeyStorePassword { get; }

    string KeyPassword { get; }
}

/// <summary>Adapts TLS options to the AMQP libraries, which take only certificates and a validation callback.</summary>
internal sealed class QueueTls(SslClientAuthenticationOptions options)
{
    public X509CertificateCollection ClientCertificates =>
        options.ClientCertificateContext is { } identity ? [identity.TargetCertificate] : [];

    /// <summary>Returns null if TLS is disabled.</summary>
    public static QueueTls? Load(IQueueTlsOptions stores, string prefix, bool isEnabled, PluginContext context) =>
        isEnabled ? new(SettingsOf(stores, prefix).Load(context))
        : stores is { TrustStore: "", KeyStore: "" } ? null
        : throw new PluginSettingsException(
            prefix + (stores.TrustStore is "" ? "keystore.location" : "truststore.location"),
            "TLS is not enabled. Enable it, or remove this.");

    public bool Validate(object sender, X509Certificate? certificate, X509Chain? presented, SslPolicyErrors errors) =>
        ServerCertificates.IsTrusted(options, certificate, presented, errors);

    private static TlsSettings SettingsOf(IQueueTlsOptions stores, string prefix) => new()
    {
        Prefix = prefix,
        TrustStore = stores.TrustStore,
        TrustStorePassword = stores.TrustStorePassword,
        KeyStore = stores.KeyStore,
        KeyStorePassword = stores.KeyStorePassword,
        KeyPassword = stores.KeyPassword,
    };
}
