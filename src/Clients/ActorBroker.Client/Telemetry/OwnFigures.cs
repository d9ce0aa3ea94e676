using System.Collections.Concurrent;
using System.Diagnostics;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>
/// What a producer or a consumer tells the cluster about itself when an operator asks (KIP-714), under the names of Kafka's clients for Java. Times are measured only while somebody asks for them. Any thread.
/// </summary>
/// <param name="kind">What the names begin with after Kafka's own prefix: <c>producer</c> or <c>consumer</c>.</param>
/// <param name="attributes">Who the client is, beside what the broker knows of it.</param>
internal sealed class OwnFigures(string kind, IReadOnlyList<(string Name, string? Value)> attributes)
{
    private readonly string prefix = $"org.apache.kafka.{kind}.";
    private readonly ConcurrentDictionary<int, MeasuredTime> requests = new();
    private readonly MeasuredTime commits = new();
    private readonly MeasuredTime fetches = new();
    private readonly MeasuredTime queued = new();
    private readonly MeasuredTime throttled = new();
    private long connections;
    private long toldConnections;
    private long records;
    private long toldRecords;

    /// <summary>Whether somebody asks.</summary>
    public bool IsWanted { get; set; }

    /// <summary>How many partitions a consumer reads; null for a producer.</summary>
    public Func<int>? CountPartitions { get; init; }

    public void CountConnection() => Interlocked.Increment(ref connections);

    /// <summary>Records that were delivered, or handed out.</summary>
    public void CountRecords(int count) => Interlocked.Add(ref records, count);

    /// <summary>A request was answered.</summary>
    /// <param name="started">As <see cref="Stopwatch.GetTimestamp"/> said it.</param>
    public void AddRequest(ApiKey key, int node, long started)
    {
        if (!IsWanted)
        {
            return;
        }

        var ms = Stopwatch.GetElapsedTime(started).TotalMilliseconds;
        requests.GetOrAdd(node, static _ => new MeasuredTime()).Add(ms);
        var own = key switch { ApiKey.Fetch or ApiKey.ShareFetch => fetches, ApiKey.OffsetCommit => commits, _ => null };
        own?.Add(ms);
    }

    /// <summary>A batch was sent, and answered.</summary>
    /// <param name="queuedMs">How long it waited before.</param>
    /// <param name="throttleMs">How long the broker wants to hear nothing more.</param>
    public void AddBatch(long queuedMs, int throttleMs)
    {
        if (IsWanted)
        {
            queued.Add(queuedMs);
            throttled.Add(throttleMs);
        }
    }

    /// <summary>Writes those whose names begin in one of these ways; * stands for all.</summary>
    /// <param name="sinceMs">Since when sums and means are, milliseconds since 1970.</param>
    /// <param name="isDelta">Whether sums are to begin with the last push, and not with the client.</param>
    public byte[] ToOtlp(IReadOnlyList<string> wanted, long sinceMs, long nowMs, bool isDelta)
    {
        using var metrics = new OtlpMetrics(wanted, sinceMs, nowMs, isDelta);
        var opened = Interlocked.Read(ref connections);
        metrics.AddSum(prefix + "connection.creation.total", isDelta ? opened - toldConnections : opened);
        metrics.AddGauge(prefix + "connection.creation.rate", (opened - toldConnections) * 1000.0 / Math.Max(1, nowMs - sinceMs));
        toldConnections = opened;
        foreach (var (node, time) in requests)
        {
            Add(metrics, "node.request.latency", time, node);
        }

        var counted = Interlocked.Read(ref records);
        var sum = isDelta ? counted - toldRecords : counted;
        toldRecords = counted;
        if (CountPartitions is { } count)
        {
            metrics.AddSum(prefix + "fetch.manager.records.consumed.total", sum);
            metrics.AddGauge(prefix + "coordinator.assigned.partitions", count());
            Add(metrics, "fetch.manager.fetch.latency", fetches);
            Add(metrics, "coordinator.commit.latency", commits);
        }
        else
        {
            metrics.AddSum(prefix + "record.send.total", sum);
            Add(metrics, "record.queue.time", queued);
            Add(metrics, "produce.throttle.time", throttled);
        }

        return metrics.ToArray(attributes);
    }

    private void Add(OtlpMetrics metrics, string name, MeasuredTime time, int? node = null)
    {
        if (time.Take() is { } measured)
        {
            metrics.AddGauge($"{prefix}{name}.avg", measured.Mean, node);
            metrics.AddGauge($"{prefix}{name}.max", measured.Longest, node);
        }
    }
}
