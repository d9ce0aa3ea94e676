using System.Collections.Concurrent;
using ActorBroker.Server.Telemetry;

namespace ActorBroker.Tests.Hosting;

/// <summary>Keeps what clients push.</summary>
internal sealed class ReceivedMetrics : IClientMetricsReceiver
{
    public ConcurrentQueue<(ClientMetricsPush Push, byte[] Metrics)> All { get; } = new();

    public void Receive(ClientMetricsPush push) => All.Enqueue((push, push.Metrics.ToArray()));
}
