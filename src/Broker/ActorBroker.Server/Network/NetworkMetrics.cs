using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorBroker.Metadata;
using ActorBroker.Model.Metrics;
using ActorBroker.Network;

namespace ActorBroker.Server.Network;

/// <summary>The figures of the network side, under the meter <see cref="MeterName"/>. Costs next to nothing while nobody listens.</summary>
public sealed class NetworkMetrics : IDisposable
{
    public const string MeterName = "ActorBroker.Network";

    private readonly Meter meter;
    private readonly Tally accepted;
    private readonly Tally refused;
    private readonly Tally closed;
    private readonly Tally malformed;
    private readonly Tally handshakesFailed;
    private readonly Tally bytesIn;
    private readonly Tally bytesOut;
    private readonly Tally logins;
    private readonly Tally failedLogins;
    private readonly Tally expiredSessions;
    private readonly Histogram<double> throttled;
    private readonly Histogram<double> connectionsThrottled;

    public NetworkMetrics(NodeMeters meters)
    {
        meter = meters.Create(MeterName);
        Requests = meters.AreCollected || meters.TracedShare > 0 ? new RequestMetrics(meter, meters.TracedShare) : null;
        accepted = meter.CreateTally("actorbroker.network.connections.accepted", "{connection}", "Client connections accepted");
        refused = meter.CreateTally("actorbroker.network.connections.refused", "{connection}",
            "Connections rejected because of a connection limit");
        closed = meter.CreateTally("actorbroker.network.connections.closed", "{connection}", "Connections closed");
        malformed =
            meter.CreateTally("actorbroker.network.requests.malformed", "{request}", "Requests that caused their connection to be closed");
        handshakesFailed = meter.CreateTally("actorbroker.network.handshakes.failed", "{connection}", "Failed client TLS handshakes");
        bytesIn = meter.CreateTally("actorbroker.network.received", "By", "Bytes received from clients");
        bytesOut = meter.CreateTally("actorbroker.network.sent", "By", "Bytes sent to clients");
        logins = meter.CreateTally("actorbroker.network.logins", "{login}", "Successful client authentications");
        failedLogins = meter.CreateTally("actorbroker.network.logins.failed", "{login}", "Failed client authentications");
        expiredSessions = meter.CreateTally("actorbroker.network.sessions.expired", "{connection}",
            "Connections closed because the client did not re-authenticate in time");
        throttled = meter.CreateHistogram<double>("actorbroker.network.requests.throttled", "s",
            "Time that clients were throttled, by quota and quota entity");
        connectionsThrottled = meter.CreateHistogram<double>("actorbroker.network.connections.throttled", "s",
            "Time that connections were delayed by a connection rate limit, by the scope of the limit");
    }

    /// <summary>Null while nobody wants to know how long requests take.</summary>
    internal RequestMetrics? Requests { get; }

    /// <summary>Gauges of what is open and held now.</summary>
    /// <param name="memoryLimit">Most bytes of requests in memory.</param>
    internal void Observe(Func<int> connections, Func<int> paused, Func<int> delayed, BufferPool buffers, long memoryLimit)
    {
        meter.CreateObservableGauge("actorbroker.network.connections", connections, "{connection}", "Open client connections");
        meter.CreateObservableGauge("actorbroker.network.connections.paused", paused, "{connection}",
            "Connections muted because of a quota");
        meter.CreateObservableGauge("actorbroker.network.connections.delayed", delayed, "{connection}",
            "Connections waiting to be accepted because of a connection rate limit");
        meter.CreateObservableGauge("actorbroker.network.buffers.retained", () => buffers.RetainedBytes, "By",
            "Free memory pooled for requests");
        meter.CreateObservableGauge("actorbroker.network.buffers.waiting", () => buffers.Waiting, "{connection}",
            "Connections waiting for memory");
        meter.CreateObservableGauge("kafka.network.socketserver.memorypoolused", () => buffers.UsedBytes, description: "Bytes of requests in progress");
        meter.CreateObservableGauge("kafka.network.socketserver.memorypoolavailable", () => Math.Max(0, memoryLimit - buffers.UsedBytes),
            description: "Bytes still available for requests");
    }

    public void Dispose() => meter.Dispose();

    internal void Accepted() => accepted.Add(1);

    internal void Refused() => refused.Add(1);

    internal void Closed() => closed.Add(1);

    internal void Malformed() => malformed.Add(1);

    internal void HandshakeFailed() => handshakesFailed.Add(1);

    internal void LoggedIn() => logins.Add(1);

    internal void LoginFailed() => failedLogins.Add(1);

    internal void SessionExpired() => expiredSessions.Add(1);

    /// <returns>When that was, for the requests in it; 0 when nobody wants to know.</returns>
    internal long Received(int bytes)
    {
        bytesIn.Add(bytes);
        return Requests is null ? 0 : Stopwatch.GetTimestamp();
    }

    internal void Sent(long bytes) => bytesOut.Add(bytes);

    /// <summary>A client is above a quota.</summary>
    internal void Throttled(RequestContext context)
    {
        if (throttled.Enabled)
        {
            var (quota, entity) = context.ThrottledBy is { } by ? (by.Name, by.SetFor) : (QuotaKey.ControllerMutationRate.Name, default);
            throttled.Record(context.ThrottleTimeMs / 1_000.0, new("quota", quota), new("user", entity.User), new KeyValuePair<string, object?>("client-id", entity.ClientId));
        }
    }

    /// <param name="rate">Whose rate it is above: ip, or listener for that of the listener or the node.</param>
    internal void ConnectionThrottled(string rate, int ms)
    {
        if (connectionsThrottled.Enabled)
        {
            connectionsThrottled.Record(ms / 1_000.0, new KeyValuePair<string, object?>("rate", rate));
        }
    }
}
