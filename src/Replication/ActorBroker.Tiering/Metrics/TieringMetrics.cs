using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace ActorBroker.Tiering.Metrics;

internal enum RemoteOperation
{
    Copy,
    Fetch,
    Delete,
}

/// <summary>Kafka's topic metrics for tiered storage (KIP-405, KIP-963), by topic and in total.</summary>
internal sealed class TieringMetrics
{
    public const string MeterName = "ActorBroker.Tiering";

    private const string Prefix = "kafka.server.brokertopicmetrics.";

    private readonly Meter meter;

    /// <summary>The counts with a null topic are the totals, which outlive deleted topics.</summary>
    private readonly ConcurrentDictionary<(RemoteOperation Operation, string? Topic), Counts> counts = new();

    public TieringMetrics(Meter meter)
    {
        this.meter = meter;
        DeclareCounter("remotecopyrequests", RemoteOperation.Copy, static of => of.Requests, "Segment uploads");
        DeclareCounter("remotecopybytes", RemoteOperation.Copy, static of => of.Bytes, "Bytes uploaded to the remote store");
        DeclareCounter("remotecopyerrors", RemoteOperation.Copy, static of => of.Errors, "Failed segment uploads");
        DeclareCounter("remotefetchrequests", RemoteOperation.Fetch, static of => of.Requests, "Reads from the remote store");
        DeclareCounter("remotefetchbytes", RemoteOperation.Fetch, static of => of.Bytes, "Bytes read from the remote store");
        DeclareCounter("remotefetcherrors", RemoteOperation.Fetch, static of => of.Errors, "Failed reads from the remote store");
        DeclareCounter("remotedeleterequests", RemoteOperation.Delete, static of => of.Requests, "Deletions of remote segments");
        DeclareCounter("remotedeleteerrors", RemoteOperation.Delete, static of => of.Errors, "Failed deletions of remote segments");
    }

    /// <summary>Declares a gauge. The values of one topic are summed.</summary>
    /// <param name="name">Kafka's name within BrokerTopicMetrics, such as RemoteCopyLagBytes.</param>
    public void DeclareGauge(string name, string description, Func<IEnumerable<(string Topic, long Value)>> read) =>
        meter.CreateObservableGauge(Prefix + name.ToLowerInvariant(), () =>
        {
            var sums = read().AggregateBy(static one => one.Topic, 0L, static (sum, one) => sum + one.Value).ToList();
            return sums.Select(static sum => Measure(sum.Key, sum.Value)).Append(Measure(null, sums.Sum(static sum => sum.Value)));
        }, description: $"{description}, by topic and in total");

    /// <summary>Starts a request, which counts as failed unless it is completed or cancelled before it is disposed.</summary>
    public CountedRequest Begin(RemoteOperation operation, string topic, CancellationToken cancellation) =>
        new([CountsOf(operation, topic), CountsOf(operation, null)], cancellation);

    /// <summary>Drops the counters of deleted topics.</summary>
    public void Retain(Func<string, bool> exists)
    {
        foreach (var key in counts.Keys.Where(key => key.Topic is not null && !exists(key.Topic)))
        {
            counts.TryRemove(key, out _);
        }
    }

    private static Measurement<long> Measure(string? topic, long value) =>
        topic is null ? new(value) : new(value, new KeyValuePair<string, object?>("topic", topic));

    private Counts CountsOf(RemoteOperation operation, string? topic) => counts.GetOrAdd((operation, topic), static _ => new());

    private void DeclareCounter(string name, RemoteOperation operation, Func<Counts, long> read, string description)
    {
        CountsOf(operation, null);
        meter.CreateObservableCounter(
            Prefix + name, () => counts.Where(one => one.Key.Operation == operation).Select(one => Measure(one.Key.Topic, read(one.Value))),
            description: $"{description}, by topic and in total");
    }

    internal sealed class Counts
    {
        public long Requests;
        public long Bytes;
        public long Errors;
    }

    internal sealed class CountedRequest(Counts[] targets, CancellationToken cancellation) : IDisposable
    {
        private long? transferred;

        public void Complete(long bytes) => transferred = bytes;

        public void Dispose()
        {
            foreach (var target in targets)
            {
                Interlocked.Increment(ref target.Requests);
                Interlocked.Add(ref target.Bytes, transferred ?? 0);
                Interlocked.Add(ref target.Errors, transferred is null && !cancellation.IsCancellationRequested ? 1 : 0);
            }
        }
    }
}
