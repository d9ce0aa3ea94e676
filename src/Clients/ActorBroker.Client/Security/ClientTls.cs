using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Client;

/// <summary>The TLS settings of a client.</summary>
public sealed class ClientTls
{
    /// <summary>Gets the trusted CA or broker certificates; null uses the OS trust store.</summary>
    public CertificateStore? TrustStore { get; init; }

    /// <summary>Gets the client certificate and private key for mutual TLS; null for none.</summary>
    public CertificateStore? KeyStore { get; init; }

    /// <summary>
    /// Gets whether a broker's certificate must match its host name. If false, any certificate from a trusted issuer
    /// can impersonate a broker. The default is true.
    /// </summary>
    public bool CheckHostName { get; init; } = true;

    /// <summary>
    /// Gets whether a broker's certificate is verified at all (<c>enable.ssl.certificate.verification</c>). If false, any
    /// host can impersonate a broker, so use that only for development. The default is true.
    /// </summary>
    public bool CheckCertificate { get; init; } = true;

    /// <summary>
    /// Gets the enabled TLS versions. The default, <see cref="SslProtocols.None"/>, lets the OS choose.
    /// </summary>
    public SslProtocols Protocols { get; init; }

    internal SslClientAuthenticationOptions ToOptions(string host, CertificateCheck check) => new()
    {
        TargetHost = host,
        EnabledSslProtocols = Protocols,
        ClientCertificateContext = KeyStore?.Identity,
        RemoteCertificateValidationCallback = check.Accepts,
        CertificateChainPolicy = TrustStore is null ? null : Policy(TrustStore),
    };

    internal static X509ChainPolicy Policy(CertificateStore trusted)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        policy.CustomTrustStore.AddRange(trusted.Certificates);
        return policy;
    }
}
