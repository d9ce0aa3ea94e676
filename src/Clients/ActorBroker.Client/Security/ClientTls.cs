using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Client;

/// <summary>How connections are encrypted, and whom the client believes.</summary>
public sealed class ClientTls
{
    /// <summary>Brokers are believed whose certificates these signed, or that have one of these; null for those that the system trusts.</summary>
    public CertificateStore? TrustStore { get; init; }

    /// <summary>The client's own certificate with its key, for brokers that ask for one; null for none.</summary>
    public CertificateStore? KeyStore { get; init; }

    /// <summary>Whether the certificate of a broker must name the host that was connected to. Without this anybody with a certificate of the same signer can stand in for a broker.</summary>
    public bool CheckHostName { get; init; } = true;

    /// <summary>The versions of TLS that are offered; <see cref="SslProtocols.None"/> leaves it to the system.</summary>
    public SslProtocols Protocols { get; init; }

    internal SslClientAuthenticationOptions ToOptions(string host, CertificateCheck check) => new()
    {
        TargetHost = host,
        EnabledSslProtocols = Protocols,
        ClientCertificateContext = KeyStore?.Identity,
        RemoteCertificateValidationCallback = check.Accepts,
        CertificateChainPolicy = TrustStore is null ? null : Policy(TrustStore),
    };

    private static X509ChainPolicy Policy(CertificateStore trusted)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        policy.CustomTrustStore.AddRange(trusted.Certificates);
        return policy;
    }
}
