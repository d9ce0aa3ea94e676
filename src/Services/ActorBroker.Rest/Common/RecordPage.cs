using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Rest.Common;

/// <summary>Collects the records of one response within the request's limits. The first record always fits.</summary>
internal sealed class RecordPage(ServiceRequest request, RestNode node, int defaultRecords = int.MaxValue)
{
    private const int DefaultTimeoutMs = 1000;
    private const int MaxTimeoutMs = 300_000;
    private const int HeaderOverheadBytes = 20;
    private const int MinPageBytes = 128 << 10;

    private readonly int maxRecords = (int)Math.Min(request.Number("max_records", 1) ?? defaultRecords, node.Options.MaxRecords);
    private readonly int maxBytes = Lease(
        request, (int)Math.Min(request.Number("max_bytes", -1) is > 0 and var limit ? limit : int.MaxValue, node.Options.MaxResponseBytes));

    private readonly long timeoutMs = request.Number("timeout", -1) ?? -1;
    private long deadline;

    public List<ConsumeResult> Records { get; } = [];

    public long Bytes { get; private set; }

    public int RemainingRecords => maxRecords - Records.Count;

    public int RemainingBytes => (int)Math.Max(0, maxBytes - Bytes);

    public bool IsFull => RemainingRecords <= 0 || RemainingBytes == 0;

    public int RemainingMs => (int)Math.Max(0, deadline - node.Time.NowMs());

    /// <summary>Starts the long poll. Time spent on joining a group before this call does not count.</summary>
    public void StartTimeout(int? defaultMs = null) =>
        deadline = node.Time.NowMs() + Math.Min(timeoutMs >= 0 ? timeoutMs : defaultMs ?? DefaultTimeoutMs, MaxTimeoutMs);

    public bool Fits(ConsumeResult record) => Records.Count == 0 || (RemainingRecords > 0 && SizeOf(record) <= RemainingBytes);

    public void Add(ConsumeResult record)
    {
        Records.Add(record);
        Bytes += SizeOf(record);
    }

    /// <summary>Returns the size of a page for which there is memory. Records are held as fetched, and as encoded.</summary>
    private static int Lease(ServiceRequest request, int wantedBytes)
    {
        var bytes = request.Memory.Holder.FitBuffer(wantedBytes, MinPageBytes);
        request.Memory.Demand(3L * bytes);
        return bytes;
    }

    private static long SizeOf(ConsumeResult record) => (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0)
        + record.Headers.Sum(static header => HeaderOverheadBytes + header.Key.Length + (header.Value?.Length ?? 0L));
}
