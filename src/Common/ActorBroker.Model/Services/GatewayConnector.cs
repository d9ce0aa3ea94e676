namespace ActorBroker.Model.Services;

/// <summary>
/// Supplies a client's connect callback. The client recognizes this type as the callback's target and then connects by
/// node id, because several brokers may advertise the same address.
/// </summary>
internal sealed class GatewayConnector(INodeGateway gateway, CallerIdentity caller)
{
    public ValueTask<Stream> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        gateway.ConnectAsync(caller, host, port, cancellation);

    public ValueTask<Stream> ConnectToNodeAsync(int nodeId, CancellationToken cancellation) =>
        gateway.ConnectAsync(caller, nodeId, cancellation);
}
