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
        accepted = meter.CreateTally("actorbroker.network.connections.accepted", "{connection}", "Connections of clients that came in");
        refused = meter.CreateTally("actorbroker.network.connections.refused", "{connection}", "Closed at once because of a limit");
        closed = meter.CreateTally("actorbroker.network.connections.closed", "{connection}", "Connections that ended");
        malformed = meter.CreateTally("actorbroker.network.requests.malformed", "{request}", "Requests that closed their connection");
        handshakesFailed = meter.CreateTally("actorbroker.network.handshakes.failed", "{connection}", "Clients that TLS did not let in");
        bytesIn = meter.CreateTally("actorbroker.network.received", "By", "Received from clients");
        bytesOut = meter.CreateTally("actorbroker.network.sent", "By", "Sent to clients");
        logins = meter.CreateTally("actorbroker.network.logins", "{login}", "Clients that logged in");
        failedLogins = meter.CreateTally("actorbroker.network.logins.failed", "{login}", "Logins that were refused");
        expiredSessions = meter.CreateTally("actorbroker.network.sessions.expired", "{connection}", "Closed since the client did not log in again in time");
        throttled = meter.CreateHistogram<double>("actorbroker.network.requests.throttled", "s", "For how long clients were to pause because of a quota, by quota and what it is set for");
        connectionsThrottled = meter.CreateHistogram<double>("actorbroker.network.connections.throttled", "s", "For how long connections had to wait because of a rate, by whose it is");
    }

    /// <summary>Null while nobody wants to know how long requests take.</summary>
    internal RequestMetrics? Requests { get; }

    /// <summary>Gauges of what is open and held now.</summary>
    /// <param name="memoryLimit">Most bytes of requests in memory.</param>
    internal void Observe(Func<int> connections, Func<int> paused, Func<int> delayed, BufferPool buffers, long memoryLimit)
    {
        meter.CreateObservableGauge("actorbroker.network.connections", connections, "{connection}", "Open connections of clients");
        meter.CreateObservableGauge("actorbroker.network.connections.paused", paused, "{connection}", "Connections that are not read from because of a quota");
        meter.CreateObservableGauge("actorbroker.network.connections.delayed", delayed, "{connection}", "Connections that wait to come in because of a rate");
        meter.CreateObservableGauge("actorbroker.network.buffers.retained", () => buffers.RetainedBytes, "By", "Free memory kept for requests");
        meter.CreateObservableGauge("actorbroker.network.buffers.waiting", () => buffers.Waiting, "{connection}", "Connections that wait for memory");
        meter.CreateObservableGauge("kafka.network.socketserver.memorypoolused", () => buffers.UsedBytes, description: "Bytes of requests in progress");
        meter.CreateObservableGauge("kafka.network.socketserver.memorypoolavailable", () => Math.Max(0, memoryLimit - buffers.UsedBytes), description: "Bytes that requests may still take");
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
