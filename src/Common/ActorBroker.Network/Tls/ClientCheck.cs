using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Model.Options;

namespace ActorBroker.Network.Tls;

/// <summary>Decides on the certificate of one client, and keeps the reason.</summary>
internal sealed class ClientCheck(ServerCredentials credentials)
{
    /// <summary>Why the client does not get in; null unless it was refused here.</summary>
    public string? Refusal { get; private set; }

    public bool Accepts(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        Refusal = certificate is not X509Certificate2 own
            ? OfNobody()
            : Problem(credentials, own, chain, errors) is { } problem ? $"its certificate ({NameOf(own)}) was rejected: {problem}" : null;
        return Refusal is null;
    }

    /// <summary>What speaks against a certificate; null when nothing does.</summary>
    internal static string? Problem(ServerCredentials credentials, X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors != SslPolicyErrors.None || chain is null)
        {
            var problems = chain?.ChainStatus.Select(static status => status.StatusInformation.Trim()).Where(static text => text.Length > 0).Distinct().ToList() ?? [];
            return problems.Count > 0 ? string.Join("; ", problems) : errors.ToString();
        }

        return credentials.Revoked is { } revoked && (revoked.Contains(certificate) || chain.ChainElements.Any(element => revoked.Contains(element.Certificate)))
            ? "it or an issuer's certificate was revoked (tls.revocation-list)"
            : null;
    }

    /// <summary>Chosen by whoever connects: without what could break a line of the log.</summary>
    internal static string NameOf(X509Certificate2 certificate) => string.Concat(DistinguishedName.Format(certificate.SubjectName).Where(static c => !char.IsControl(c)).Take(200));

    private string? OfNobody() =>
        credentials.ClientAuthentication == ClientAuthentication.Required ? "it has no certificate, and this listener requires one (tls.client-auth, Kafka: ssl.client.auth)" : null;
}
