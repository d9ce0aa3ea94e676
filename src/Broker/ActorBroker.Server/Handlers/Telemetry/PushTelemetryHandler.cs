using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Telemetry;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// PushTelemetry, version 0 (KIP-714): metrics of a client, which the node's receiver gets. Errors: INVALID_REQUEST without a client's id, and after a push that was to be the last;
/// THROTTLING_QUOTA_EXCEEDED for one that comes too early; UNKNOWN_SUBSCRIPTION_ID when the subscriptions have changed; UNSUPPORTED_COMPRESSION_TYPE, TELEMETRY_TOO_LARGE, INVALID_RECORD.
/// </summary>
internal sealed class PushTelemetryHandler(TelemetryClients clients, IClientMetricsReceiver receiver, int maxBytes)
    : ApiHandler<PushTelemetryRequest>(PushTelemetryRequest.MinVersion, PushTelemetryRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [];

    protected override void Handle(RequestContext context, PushTelemetryRequest request) => context.Complete(new PushTelemetryResponse { ErrorCode = Take(context, request) });

    private ErrorCode Take(RequestContext context, PushTelemetryRequest request)
    {
        if (request.ClientInstanceId == Guid.Empty || request.ClientInstanceId == TopicId.ClusterMetadata.Value)
        {
            return ErrorCode.InvalidRequest;
        }

        var error = clients.Find(request.ClientInstanceId, context).OnPush(request.SubscriptionId, request.CompressionType, request.Terminating, clients.NowMs);
        return error != ErrorCode.None ? error
            : request.Metrics.Length > maxBytes ? ErrorCode.TelemetryTooLarge
            : request.Metrics.IsEmpty ? ErrorCode.None
            : Deliver(context, request);
    }

    private ErrorCode Deliver(RequestContext context, PushTelemetryRequest request)
    {
        using var metrics = new PooledBytes();
        var problem = Compression.Decompress(
            (CompressionCodec)request.CompressionType, RecordBatch.CurrentMagic, request.Metrics.Span, maxBytes, metrics);
        if (problem != RecordsProblem.None)
        {
            return ErrorCode.InvalidRecord;
        }

        var connection = context.Connection;
        try
        {
            receiver.Receive(new ClientMetricsPush(
                request.ClientInstanceId, context.ClientId, connection.ClientSoftwareName, connection.ClientSoftwareVersion, connection.Principal, connection.Remote, request.Terminating, metrics.Memory));
            return ErrorCode.None;
        }
        catch (InvalidDataException)
        {
            return ErrorCode.InvalidRecord;
        }
    }
}
