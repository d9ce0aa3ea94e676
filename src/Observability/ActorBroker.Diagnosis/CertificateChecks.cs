using ActorBroker.Model.Figures;

namespace ActorBroker.Diagnosis;

/// <summary>Reports certificates that have expired or soon will, and changed files that a node cannot load.</summary>
internal static class CertificateChecks
{
    public static IEnumerable<Finding> Of(IReadOnlyList<SelfReport> nodes)
    {
        var all = nodes.SelectMany(static node => node.Certificates, static (node, certificate) => new Use(node, certificate)).ToList();
        var unloaded = all.Where(static use => use.Certificate.ReloadError is not null).GroupBy(static use => use.Certificate.ReloadError);
        var expiring = all.Where(static use => use.Node.TimeMs >= use.Certificate.WarnsFromMs).OrderBy(static use => use.Left)
            .GroupBy(static use => (use.Certificate.IsIssuer, IsExpired: use.Left < TimeSpan.Zero));
        return
        [
            .. unloaded.Select(static same => Finding.Warning(
                $"the changed TLS files of {Describe([.. same])} cannot be loaded, so the previous ones are still in use: {same.Key}",
                "Correct the files. The node would not start with them")),
            .. expiring.Select(same => OfExpiry([.. same], nodes)),
        ];
    }

    private static Finding OfExpiry(List<Use> uses, IReadOnlyList<SelfReport> nodes)
    {
        var (first, isExpired) = (uses[0].Certificate, uses[0].Left < TimeSpan.Zero);
        var subject = first.IsIssuer ? $"the certificate of the issuer {first.Subject}, for" : "the certificate of";
        var finding = new Finding(
            isExpired ? FindingLevel.Problem : FindingLevel.Warning,
            $"{subject} {Describe(uses)}{(first.IsIssuer ? "," : "")} {(isExpired ? "expired" : "expires")} on "
            + Wording.Time(DateTimeOffset.FromUnixTimeMilliseconds(first.ExpiresMs)),
            first.IsIssuer
                ? "Add a new issuer to all trust stores, and then replace the certificates. Nodes reload the files without a restart"
                : "Replace the certificate; nodes reload it without a restart");

        // Open connections outlive a certificate, so the first symptom is that another node cannot rejoin after its restart.
        var rejected = nodes.SelectMany(static node => node.RejectedPeers).SelectMany(static peer => peer.Nodes).Distinct().ToList();
        return isExpired && rejected is not [] && uses.Exists(static use => use.Certificate.Use == CertificateStatus.Cluster)
            ? finding with
            {
                What = $"{finding.What}, so {Wording.Nodes(rejected)} cannot join the cluster",
                Outage = new(OutageKind.Certificate, rejected),
            }
            : finding;
    }

    private static string Describe(List<Use> uses) =>
        $"{string.Join(", ", uses.Select(static use => use.Certificate.Use).Distinct())} on "
        + Wording.Nodes(uses.Select(static use => use.Node.Node));

    private sealed record Use(SelfReport Node, CertificateStatus Certificate)
    {
        public TimeSpan Left => TimeSpan.FromMilliseconds(Certificate.ExpiresMs - Node.TimeMs);
    }
}
