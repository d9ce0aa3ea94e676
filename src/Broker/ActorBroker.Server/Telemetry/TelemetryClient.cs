using System.Buffers.Binary;
using System.Text;
using ActorBroker.Model.Configs;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Server.Telemetry;

/// <summary>
/// What one client is asked for, and whether its requests come in time: a push after each question, and then one in each interval. Safe for use from any thread.
/// </summary>
internal sealed class TelemetryClient
{
    /// <summary>Longer ago than any interval.</summary>
    private const long Never = long.MinValue / 2;

    private readonly Lock gate = new();
    private long lastGetMs = Never;
    private long lastPushMs = Never;
    private bool hasEnded;

    /// <summary>Its last push named a subscription or a compression that it cannot have known to be wrong: it may ask at once.</summary>
    private bool mayAskAtOnce;

    /// <param name="connectionId">By which the client was first heard of.</param>
    /// <param name="subscriptions">All that there are.</param>
    /// <param name="valueOf">What is known of the client, by the names in <see cref="ClientMatch"/>.</param>
    public TelemetryClient(Guid id, long connectionId, IReadOnlyList<MetricsSubscription> subscriptions, Func<string, string?> valueOf)
    {
        (Id, ConnectionId, Subscriptions) = (id, connectionId, subscriptions);
        var metrics = new SortedSet<string>(StringComparer.Ordinal);
        IntervalMs = ClientMetricsConfigs.DefaultIntervalMs;
        foreach (var subscription in subscriptions)
        {
            if (subscription.Clients.Matches(valueOf))
            {
                metrics.UnionWith(subscription.Metrics);
                IntervalMs = Math.Min(IntervalMs, subscription.IntervalMs);
            }
        }

        Metrics = metrics.Contains(ClientMetricsConfigs.AllMetrics) ? [ClientMetricsConfigs.AllMetrics] : [.. metrics];
        SubscriptionId = IdOf(id, Metrics, IntervalMs);
    }

    public Guid Id { get; }

    public long ConnectionId { get; }

    /// <summary>Those that it was matched with.</summary>
    public IReadOnlyList<MetricsSubscription> Subscriptions { get; }

    /// <summary>How the names of the metrics begin that it is to push; * for all, empty for none.</summary>
    public List<string> Metrics { get; }

    /// <summary>Milliseconds between two pushes.</summary>
    public int IntervalMs { get; }

    /// <summary>The same on each broker, so that a client can change to another one.</summary>
    public int SubscriptionId { get; }

    /// <summary>The client asks what it is to push.</summary>
    public ErrorCode OnGet(long nowMs)
    {
        lock (gate)
        {
            if (nowMs - Math.Max(lastGetMs, lastPushMs) < IntervalMs && !mayAskAtOnce)
            {
                return ErrorCode.ThrottlingQuotaExceeded;
            }

            (lastGetMs, mayAskAtOnce) = (nowMs, false);
            return ErrorCode.None;
        }
    }

    /// <summary>The client pushes.</summary>
    public ErrorCode OnPush(int subscriptionId, sbyte compression, bool isLast, long nowMs)
    {
        lock (gate)
        {
            var error = CheckPush(subscriptionId, compression, isLast, nowMs);
            mayAskAtOnce = error is ErrorCode.UnknownSubscriptionId or ErrorCode.UnsupportedCompressionType;
            hasEnded |= isLast && error == ErrorCode.None;
            return error;
        }
    }

    private ErrorCode CheckPush(int subscriptionId, sbyte compression, bool isLast, long nowMs)
    {
        if (hasEnded)
        {
            return ErrorCode.InvalidRequest;
        }

        // The first push follows the question after half an interval or one and a half, so that many clients do not push together.
        var isInTime = lastGetMs > lastPushMs || nowMs - lastPushMs >= IntervalMs;
        if (!isInTime && !isLast)
        {
            return ErrorCode.ThrottlingQuotaExceeded;
        }

        lastPushMs = isInTime ? nowMs : lastPushMs;
        return subscriptionId != SubscriptionId ? ErrorCode.UnknownSubscriptionId
            : !Compression.IsKnown((CompressionCodec)compression) ? ErrorCode.UnsupportedCompressionType
            : ErrorCode.None;
    }

    private static int IdOf(Guid client, List<string> metrics, int intervalMs)
    {
        Span<byte> id = stackalloc byte[16];
        client.TryWriteBytes(id, bigEndian: true, out _);
        var what = Crc32C.Compute(Encoding.UTF8.GetBytes($"{string.Join(',', metrics)} {intervalMs}"));
        return (int)(what ^ Crc32C.Compute(id)) ^ BinaryPrimitives.ReadInt32BigEndian(id);
    }
}
