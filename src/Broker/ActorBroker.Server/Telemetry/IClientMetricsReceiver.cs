using System.Net;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Telemetry;

/// <summary>Takes the metrics that clients push (KIP-714). Without one, no client is asked for any.</summary>
public interface IClientMetricsReceiver
{
    /// <summary>Takes one push. Called on a network thread, for many clients at a time: it must return at once, and keep no bytes of the push.</summary>
    void Receive(ClientMetricsPush push);
}

/// <summary>What a client pushed.</summary>
/// <param name="InstanceId">The client's own id, which its application can ask it for.</param>
/// <param name="ClientId">Null when the client has none.</param>
/// <param name="SoftwareName">What it calls itself; null for unknown.</param>
/// <param name="IsLast">The client ends: nothing more comes of it.</param>
/// <param name="Metrics">A <c>MetricsData</c> of OpenTelemetry in Protobuf, decompressed; valid until the call returns.</param>
public sealed record ClientMetricsPush(
    Guid InstanceId, string? ClientId, string? SoftwareName, string? SoftwareVersion, Principal Principal, IPEndPoint Source, bool IsLast, ReadOnlyMemory<byte> Metrics);
