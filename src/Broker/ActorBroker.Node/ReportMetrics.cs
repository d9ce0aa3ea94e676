using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using ActorBroker.Metadata;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Node;

/// <summary>Exports the parts of a node's report that have no other metric.</summary>
internal static class ReportMetrics
{
    public const string MeterName = "ActorBroker.Report";

    public static void Declare(NodeMeters meters, SelfReporter reporter)
    {
        var meter = meters.Create(MeterName);
        ConditionalWeakTable<ClusterImage, StrongBox<uint>> digests = [];
        Gauge("actorbroker.certificate.expiry", "s",
            "When the first certificate of a chain expires, in seconds since the Unix epoch, by use",
            () => reporter.ListCertificates().Select(static one => Measure(one.ExpiresMs / 1_000, "use", one.Use)));
        Gauge("actorbroker.certificate.renewal.due", "s", "When the renewal of that certificate becomes overdue, by use",
            () => reporter.ListCertificates().Select(static one => Measure(one.WarnsFromMs / 1_000, "use", one.Use)));
        Gauge("actorbroker.certificate.reload.failed", null, "1 while the changed TLS files cannot be loaded, by use",
            () => reporter.ListCertificates().Select(static one => Measure(one.ReloadError is null ? 0 : 1, "use", one.Use)));
        Gauge("actorbroker.clients.failing", "{client}", "Clients that keep failing, by kind of failure", () =>
        {
            var failing = reporter.ListFailingClients();
            return ClientFailureKind.All.Select(kind => Measure(failing.Count(client => client.Kind == kind), "kind", kind));
        });
        Gauge("actorbroker.peers.rejected", "{peer}", "Peers on the cluster port with which the handshake keeps failing",
            () => [new(reporter.ListRejectedPeers().Count)]);
        Gauge("actorbroker.listeners.misadvertised", "{listener}",
            "Listeners whose advertised address is unreachable from the node, or is also another broker's",
            () => [new(reporter.ListAddressFaults().Count)]);
        Gauge("actorbroker.settings.digest", null, "A hash of the settings that should be equal on all nodes of a role, by role",
            () => reporter.Settings?.Cluster?.Image is { } image ? [Measure(DigestAt(image), "role", reporter.Role)] : []);

        // Listing all settings is the most expensive part of an idle node's scrape, and only the metadata can change the shared ones.
        uint DigestAt(ClusterImage image) => digests.GetValue(image, _ => new(SharedSettings.DigestOf(reporter.ListSettings()))).Value;

        void Gauge(string name, string? unit, string description, Func<IEnumerable<Measurement<long>>> read) =>
            meter.CreateObservableGauge(name, read, unit, description);
    }

    private static Measurement<long> Measure(long value, string label, string text) =>
        new(value, new KeyValuePair<string, object?>(label, text));
}
