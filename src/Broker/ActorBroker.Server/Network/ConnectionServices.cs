using ActorBroker.Network;
using ActorBroker.Server.Access;
using ActorBroker.Server.Auditing;
using ActorBroker.Server.Quotas;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Network;

/// <summary>What all connections of a host share.</summary>
internal sealed record ConnectionServices(
    HandlerTable Handlers,
    BufferPool Buffers,
    NetworkMetrics Metrics,
    ILogger Logger,
    TimeProvider Time,
    int RequestMaxBytes,
    int MaxInFlight,
    IAuthorizer? Authorizer,
    NodeQuotas Quotas,
    TimeProvider QuotaTime,
    PauseQueue Pauses,
    Auditor? Auditor,
    ClientFailures Failures)
{
    /// <summary>Gets or sets the limit past which no request is served; null for none. It is set before the first connection.</summary>
    public MetadataAgeLimit? MetadataAge { get; set; }
}
