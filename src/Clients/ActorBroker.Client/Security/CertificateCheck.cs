using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Client;

/// <summary>Decides on the certificate of one broker, and remembers what was wrong with it.</summary>
internal sealed class CertificateCheck(string host, ClientTls tls)
{
    /// <summary>Why the certificate was not accepted, for people; null when it was, or when there was none.</summary>
    public string? Refusal { get; private set; }

    public bool Accepts(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is null || chain is null)
        {
            return false;
        }

        if (!tls.CheckCertificate)
        {
            return true;
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) && tls.CheckHostName)
        {
            Refusal = $"its certificate {certificate.Subject} is not valid for {host}{Names(certificate)}";
        }
        else if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) && !IsTrustedItself(chain))
        {
            Refusal = $"its certificate {certificate.Subject} is not accepted: {Reason(certificate, chain)}";
        }

        return Refusal is null;
    }

    /// <summary>
    /// Like Java's, a trust store may have a certificate that is no root: the broker's own, or one between. The system calls such a chain partial. All signatures up to there were checked
    /// nevertheless, and everything else that is wrong would be said beside it.
    /// </summary>
    private bool IsTrustedItself(X509Chain chain) =>
        tls.TrustStore is { } store
        && chain.ChainStatus.Length > 0 && chain.ChainStatus.All(static status => status.Status == X509ChainStatusFlags.PartialChain)
        && chain.ChainElements.Any(element => store.Certificates.Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)));

    private string Reason(X509Certificate certificate, X509Chain chain)
    {
        var problems = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, static (all, status) => all | status.Status);
        return problems.HasFlag(X509ChainStatusFlags.NotTimeValid) && certificate is X509Certificate2 known
            ? string.Create(CultureInfo.InvariantCulture,
                $"it or an issuer's certificate is expired or not yet valid ({known.NotBefore:yyyy-MM-dd} to {known.NotAfter:yyyy-MM-dd})")
            : (problems & ~(X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot)) == X509ChainStatusFlags.NoError
            ? $"its issuer ({certificate.Issuer}) is not in {(tls.TrustStore is null ? "the OS trust store" : "the trust store")}"
            : string.Join(' ', chain.ChainStatus.Select(static status => status.StatusInformation.Trim()).Distinct());
    }

    private static string Names(X509Certificate certificate)
    {
        var alternatives = (certificate as X509Certificate2)?.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        return alternatives is null
            ? ""
            : ", only for " + string.Join(", ", alternatives.EnumerateDnsNames()
                .Concat(alternatives.EnumerateIPAddresses().Select(static address => address.ToString())));
    }
}
