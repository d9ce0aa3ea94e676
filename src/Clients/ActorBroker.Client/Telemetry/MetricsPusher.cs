using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>
/// Asks the cluster now and then which figures of this client an operator wants to see, and pushes them (KIP-714). It keeps to one node while that can be reached, and says when the client ends.
/// What goes wrong is not the application's concern: at worst the cluster hears nothing.
/// </summary>
internal sealed class MetricsPusher(ClusterClient cluster, OwnFigures figures) : IAsyncDisposable
{
    /// <summary>Until a node is asked again that did not say when to.</summary>
    private const int DefaultIntervalMs = 300_000;

    /// <summary>Kafka's own limits for what an operator can ask for.</summary>
    private const int ShortestIntervalMs = 100;
    private const int LongestIntervalMs = 3_600_000;

    /// <summary>How long the end of a client may wait for its last push.</summary>
    private static readonly TimeSpan LastPushLimit = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource ending = new();
    private BrokerConnection? connection;
    private GetTelemetrySubscriptionsResponse? subscription;
    private CompressionCodec? refused;
    private Task running = Task.CompletedTask;
    private int started;
    private long sinceMs;

    /// <summary>By which the cluster knows this client; empty before it was asked.</summary>
    public Guid InstanceId { get; private set; }

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>The cluster can be reached. Only the first call counts.</summary>
    public void Start()
    {
        if (Interlocked.Exchange(ref started, 1) == 0)
        {
            running = Task.Run(RunAsync);
        }
    }

    /// <summary>Pushes a last time, if anybody wants to know.</summary>
    public async ValueTask DisposeAsync()
    {
        started = 1;
        await ending.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
        ending.Dispose();
    }

    private async Task RunAsync()
    {
        while (!ending.IsCancellationRequested)
        {
            int waitMs;
            try
            {
                waitMs = subscription is null ? await AskAsync().ConfigureAwait(false) : await PushAsync(isLast: false, ending.Token).ConfigureAwait(false);
            }
            catch (KafkaException)
            {
                // Another node may know nothing of the subscription.
                (subscription, connection) = (null, null);
                waitMs = DefaultIntervalMs;
            }
            catch (OperationCanceledException)
            {
                break;
            }

            await Task.Delay(waitMs, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (subscription is not null)
        {
            await EndAsync().ConfigureAwait(false);
        }
    }

    private async Task EndAsync()
    {
        using var limit = new CancellationTokenSource(LastPushLimit);
        try
        {
            await PushAsync(isLast: true, limit.Token).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is KafkaException or OperationCanceledException)
        {
            // The client ends, whether the cluster hears of it or not.
        }
    }

    /// <returns>Milliseconds until the next step.</returns>
    private async Task<int> AskAsync()
    {
        var node = await ConnectAsync(ending.Token).ConfigureAwait(false);
        if (!node.Versions.Has(ApiKey.GetTelemetrySubscriptions))
        {
            return DefaultIntervalMs;
        }

        var answer = await node.SendAsync<GetTelemetrySubscriptionsResponse>(new GetTelemetrySubscriptionsRequest { ClientInstanceId = InstanceId }, ending.Token).ConfigureAwait(false);
        if (answer.ErrorCode != ErrorCode.None)
        {
            return DefaultIntervalMs;
        }

        InstanceId = answer.ClientInstanceId;
        figures.IsWanted = answer.RequestedMetrics.Count > 0;
        if (!figures.IsWanted)
        {
            return IntervalOf(answer);
        }

        subscription = answer;
        sinceMs = NowMs;

        // Many clients that were started together do not push together.
        return (int)(IntervalOf(answer) * (0.5 + Random.Shared.NextDouble()));
    }

    private static int IntervalOf(GetTelemetrySubscriptionsResponse answer) => Math.Clamp(answer.PushIntervalMs, ShortestIntervalMs, LongestIntervalMs);

    /// <inheritdoc cref="AskAsync"/>
    private async Task<int> PushAsync(bool isLast, CancellationToken cancellation)
    {
        var asked = subscription!;
        var node = await ConnectAsync(cancellation).ConfigureAwait(false);
        var nowMs = NowMs;
        var (codec, metrics) = Compress(figures.ToOtlp(asked.RequestedMetrics, sinceMs, nowMs, asked.DeltaTemporality), asked.AcceptedCompressionTypes);
        sinceMs = nowMs;
        var request = new PushTelemetryRequest { ClientInstanceId = InstanceId, SubscriptionId = asked.SubscriptionId, Terminating = isLast, CompressionType = (sbyte)codec, Metrics = metrics };
        var answer = await node.SendAsync<PushTelemetryResponse>(request, cancellation).ConfigureAwait(false);
        switch (answer.ErrorCode)
        {
            case ErrorCode.UnknownSubscriptionId:
                subscription = null;
                return 0;
            case ErrorCode.UnsupportedCompressionType:
                subscription = null;
                refused = codec;
                return 0;
            default:
                return IntervalOf(asked);
        }
    }

    /// <summary>By the first of the broker's codecs; as it is when that is no shorter.</summary>
    private (CompressionCodec Codec, byte[] Metrics) Compress(byte[] metrics, List<sbyte> accepted)
    {
        foreach (var codec in accepted.Select(static type => (CompressionCodec)type).Where(codec => codec != refused && Compression.IsKnown(codec)))
        {
            using var compressed = new PooledBytes(metrics.Length);
            return Compression.Compress(codec, null, RecordBatch.CurrentMagic, metrics, compressed) == RecordsProblem.None && compressed.Length < metrics.Length
                ? (codec, compressed.Span.ToArray())
                : (CompressionCodec.None, metrics);
        }

        return (CompressionCodec.None, metrics);
    }

    private async Task<BrokerConnection> ConnectAsync(CancellationToken cancellation) =>
        connection = connection is { IsUsable: true } known ? known : await cluster.ConnectAnyAsync(cancellation).ConfigureAwait(false);
}
