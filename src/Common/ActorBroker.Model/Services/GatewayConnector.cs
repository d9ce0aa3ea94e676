namespace ActorBroker.Model.Services;

/// <summary>
/// Supplies a client's connect callback. The client recognizes this type as the callback's target and then connects by
/// node id, because several brokers may advertise the same address.
/// </summary>
internal sealed class GatewayConnector(INodeGateway gateway, CallerIdentity caller)
{
    /// <summary>Gets the callback through which every consumer on this transport reports a break to the node's log.</summary>
    public Action<LogBreak>? OnBreak { get; init; }

    /// <summary>Gets the callback for the milliseconds for which a broker throttles a producer.</summary>
    public Action<int>? OnWriteThrottled { get; init; }

    private ClusterClock? Clock => gateway.Clock;

    /// <summary>Returns the cluster's clock if a client with this callback runs inside a clustered node; otherwise null.</summary>
    public static TimeProvider? ClockOf(Delegate? connect) => (connect?.Target as GatewayConnector)?.Clock;

    public ValueTask<Stream> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        gateway.ConnectAsync(caller, host, port, cancellation);

    public ValueTask<Stream> ConnectToNodeAsync(int nodeId, CancellationToken cancellation) =>
        gateway.ConnectAsync(caller, nodeId, cancellation);
}
