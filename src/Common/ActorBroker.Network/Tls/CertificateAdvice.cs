using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Network.Tls;

/// <summary>Finds what clients will stumble over, before they do.</summary>
public static class CertificateAdvice
{
    /// <summary>Time enough to get a new certificate.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromDays(30);

    /// <summary>What is wrong with a listener's certificate, each as a sentence about it.</summary>
    /// <param name="host">The name or address that clients are told.</param>
    public static IEnumerable<string> Find(ServerCredentials credentials, string host, DateTimeOffset now)
    {
        var certificate = credentials.Certificate;
        if (now < certificate.NotBefore)
        {
            yield return $"it is not valid before {Day(certificate.NotBefore)}: clients will reject it";
        }
        else if (now > certificate.NotAfter)
        {
            yield return $"it expired on {Day(certificate.NotAfter)}: clients will reject it";
        }
        else if (now + Soon > certificate.NotAfter)
        {
            yield return $"it expires on {Day(certificate.NotAfter)}";
        }

        if (!certificate.MatchesHostname(host))
        {
            yield return $"it is not valid for the advertised host {host}: clients that verify host names will reject it";
        }

        if (MissingIssuer(credentials) is { } issuer)
        {
            yield return $"the issuer {issuer} is in neither the key store nor this node's trusted certificates: clients that do not "
                + "trust it will reject the certificate";
        }

        if (credentials.Revoked?.NextUpdate < now)
        {
            yield return $"the certificate revocation list (tls.revocation-list) was due for an update on "
                + $"{Day(credentials.Revoked.NextUpdate.Value.UtcDateTime)}; it is still in use";
        }
    }

    public static string Day(DateTime time) => time.ToUniversalTime().ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    /// <summary>The end of a chain that leads to no root; null when it does.</summary>
    private static string? MissingIssuer(ServerCredentials credentials)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ExtraStore.AddRange(credentials.Issuers);
        chain.ChainPolicy.ExtraStore.AddRange(credentials.Trusted);
        chain.Build(credentials.Certificate);
        return chain.ChainStatus.Any(static status => status.Status == X509ChainStatusFlags.PartialChain) ? DistinguishedName.Format(chain.ChainElements[^1].Certificate.IssuerName) : null;
    }
}
