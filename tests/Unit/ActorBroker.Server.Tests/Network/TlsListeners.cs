using ActorBroker.Harness;
using ActorBroker.Model.Options;

namespace ActorBroker.Server.Tests.Network;

internal static class TlsListeners
{
    /// <summary>A listener at any port, with a certificate for localhost.</summary>
    public static ListenerOptions Create(TestCertificates certificates, ClientAuthentication authentication = ClientAuthentication.None, string? revocations = null, string rules = "DEFAULT")
    {
        using var server = certificates.Issue("CN=server");
        return new ListenerOptions
        {
            Name = "SSL",
            Protocol = SecurityProtocol.Ssl,
            Port = 0,
            Tls = new TlsOptions
            {
                KeyStore = new CertificateStoreOptions { Location = certificates.WriteKeyStore("server.pem", server) },
                TrustStore = new CertificateStoreOptions { Location = certificates.RootFile },
                ClientAuthentication = authentication,
                RevocationList = revocations,
                PrincipalMappingRules = rules,
            },
        };
    }
}
