using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Mirroring.Fetching;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Mirroring.Hosting;

/// <summary>The metrics of each cluster link, over the mirror partitions that this node leads.</summary>
internal sealed class MirroringMetrics(ClusterState cluster, MirrorFetchers fetchers)
{
    public const string MeterName = "ActorBroker.Mirroring";

    public void Declare(NodeMeters meters)
    {
        var meter = meters.Create(MeterName);
        meter.CreateObservableGauge(
            "actorbroker.mirroring.partitions", OfPartitions(static led => led.Count()),
            description: "Mirror partitions that the node leads");
        meter.CreateObservableGauge(
            "actorbroker.mirroring.partitions.stopped", OfPartitions(static led => led.Count(static one => one.Assignment.IsStopped)),
            description: "Mirror partitions that have stopped and need an operator");
        meter.CreateObservableGauge(
            "actorbroker.mirroring.lag.records", OfPartitions(static led => Unpaused(led).Sum(static one => Math.Max(0, one.LagRecords))),
            description: "Offsets that the source last reported and the mirrors do not have, without paused mirrors");
        meter.CreateObservableGauge(
            "actorbroker.mirroring.lag.seconds",
            OfPartitions(static led => Unpaused(led).Max(static one => (long?)one.LagMs) / 1000.0 ?? 0),
            description: "Longest time since a mirror partition had all records of the source, without paused mirrors");
        meter.CreateObservableCounter(
            "actorbroker.mirroring.fetched.bytes", OfFetcher(static link => link.FetchedBytes),
            description: "Bytes of batches fetched from the source");
        meter.CreateObservableCounter(
            "actorbroker.mirroring.errors", OfFetcher(static link => link.Errors),
            description: "Failed fetches and appends that were retried");
        meter.CreateObservableGauge(
            "actorbroker.mirroring.connections", OfFetcher(static link => link.ConnectionCount),
            description: "Fetch connections to the source, including those that are reconnecting");
        meter.CreateObservableGauge(
            "actorbroker.mirroring.buffer.bytes", OfFetcher(static link => link.BufferBytes),
            description: "Memory for fetch responses, limited by mirroring.max-memory");
    }

    private static IEnumerable<MirrorFetchStatus> Unpaused(IEnumerable<PartitionFetcher> led) =>
        led.Where(static fetcher => fetcher.Assignment.IsWanted).Select(static fetcher => fetcher.Status);

    private Func<IEnumerable<Measurement<double>>> OfPartitions(Func<IEnumerable<PartitionFetcher>, double> value) =>
        OfLinks(id => value(fetchers.Partitions.Where(fetcher => fetcher.Assignment.LinkId == id)));

    private Func<IEnumerable<Measurement<double>>> OfFetcher(Func<LinkFetcher, long> value) =>
        OfLinks(id => fetchers.FindLink(id) is { } fetcher ? value(fetcher) : 0);

    private Func<IEnumerable<Measurement<double>>> OfLinks(Func<Guid, double> value) => () => cluster.Image.ClusterLinks.Values
        .Select(link => new Measurement<double>(value(link.Id), new KeyValuePair<string, object?>("link", link.Name)));
}
