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
            yield return $"it is not valid before {Day(certificate.NotBefore)}: clients refuse it";
        }
        else if (now > certificate.NotAfter)
        {
            yield return $"it expired on {Day(certificate.NotAfter)}: clients refuse it";
        }
        else if (now + Soon > certificate.NotAfter)
        {
            yield return $"it expires on {Day(certificate.NotAfter)}";
        }

        if (!certificate.MatchesHostname(host))
        {
            yield return $"it is not made out for {host}, under which clients are told to connect: those that check names refuse it";
        }

        if (MissingIssuer(credentials) is { } issuer)
        {
            yield return $"{issuer} issued it or what it was issued with, and is neither in the key store nor among those that are trusted here: unless clients trust it, they refuse the certificate";
        }

        if (credentials.Revoked?.NextUpdate < now)
        {
            yield return $"the list of withdrawn certificates (tls.revocation-list) was to be replaced by {Day(credentials.Revoked.NextUpdate.Value.UtcDateTime)}; it is still used";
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
