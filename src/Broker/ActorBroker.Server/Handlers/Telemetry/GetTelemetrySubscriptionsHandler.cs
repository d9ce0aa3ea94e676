using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Telemetry;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// GetTelemetrySubscriptions, version 0 (KIP-714): which metrics a client is to push, and how often. A client without an id gets one. Errors:
/// THROTTLING_QUOTA_EXCEEDED for a question before the interval is over, unless the last push named an older subscription.
/// </summary>
internal sealed class GetTelemetrySubscriptionsHandler(TelemetryClients clients, int pushMaxBytes)
    : ApiHandler<GetTelemetrySubscriptionsRequest>(GetTelemetrySubscriptionsRequest.MinVersion, GetTelemetrySubscriptionsRequest.MaxVersion)
{
    /// <summary>Clients take the first that they know.</summary>
    private static readonly CompressionCodec[] Codecs = [CompressionCodec.Zstd, CompressionCodec.Lz4, CompressionCodec.Gzip, CompressionCodec.Snappy];

    public override IReadOnlyList<Need> Needs { get; } = [];

    protected override void Handle(RequestContext context, GetTelemetrySubscriptionsRequest request)
    {
        var id = request.ClientInstanceId == Guid.Empty ? Guid.NewGuid() : request.ClientInstanceId;
        var client = clients.Find(id, context);
        var error = client.OnGet(clients.NowMs);
        context.Complete(error != ErrorCode.None ? new GetTelemetrySubscriptionsResponse { ErrorCode = error } : new GetTelemetrySubscriptionsResponse
        {
            ClientInstanceId = id,
            SubscriptionId = client.SubscriptionId,
            AcceptedCompressionTypes = [.. Codecs.Select(static codec => (sbyte)codec)],
            PushIntervalMs = client.IntervalMs,
            TelemetryMaxBytes = pushMaxBytes,
            DeltaTemporality = true,
            RequestedMetrics = client.Metrics,
        });
    }
}
