using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Connect.Data;

/// <summary>Applies a trust store in libraries that accept only a validation callback.</summary>
internal static class ServerCertificates
{
    public static bool IsTrusted(
        SslClientAuthenticationOptions options, X509Certificate? certificate, X509Chain? presented, SslPolicyErrors errors)
    {
        if (options.CertificateChainPolicy is not { } policy)
        {
            return errors == SslPolicyErrors.None;
        }

        const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
        using var chain = new X509Chain { ChainPolicy = policy.Clone() };
        chain.ChainPolicy.ApplicationPolicy.Add(new(ServerAuthentication));
        chain.ChainPolicy.ExtraStore.AddRange(presented?.ChainPolicy.ExtraStore ?? []);
        return errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateChainErrors
            && certificate is X509Certificate2 leaf && chain.Build(leaf);
    }
}
