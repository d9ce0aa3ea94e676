namespace Aspire.Hosting.ApplicationModel;

/// <summary>Where clients find a node: a container another address than a process.</summary>
internal sealed class ActorBrokerAddress(ActorBrokerNode node) : IValueProvider, IManifestExpressionProvider
{
    private readonly EndpointReferenceExpression outside = new EndpointReference(node.Resource, ActorBrokerNode.ClientsEndpoint).Property(EndpointProperty.HostAndPort);

    public string ValueExpression => outside.ValueExpression;

    public ValueTask<string?> GetValueAsync(CancellationToken cancellationToken = default) => outside.GetValueAsync(cancellationToken);

    public ValueTask<string?> GetValueAsync(ValueProviderContext context, CancellationToken cancellationToken = default) =>
        node.Inside is { } inside && context.Network == KnownNetworkIdentifiers.DefaultAspireContainerNetwork ? ValueTask.FromResult<string?>(inside) : outside.GetValueAsync(context, cancellationToken);
}
