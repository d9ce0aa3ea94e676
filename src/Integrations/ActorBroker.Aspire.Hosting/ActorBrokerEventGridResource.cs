namespace Aspire.Hosting.ApplicationModel;

/// <summary>A cluster as Azure's SDKs for Event Grid use it.</summary>
public sealed class ActorBrokerEventGridResource : Resource, IResourceWithConnectionString, IResourceWithParent<IActorBrokerResource>
{
    internal const string EndpointName = "event-grid";

    /// <summary>
    /// A cluster without keys and users accepts any key. This one is in Base64, so that the SDKs can sign tokens with it.
    /// </summary>
    private const string Key = "AnyKeyWillDo";

    internal ActorBrokerEventGridResource(string name, IActorBrokerResource parent)
        : base(name) => Parent = parent;

    /// <summary>Gets the cluster.</summary>
    public IActorBrokerResource Parent { get; }

    /// <summary>Gets <c>Endpoint=URL;Key=KEY</c>. A topic is at <c>URL/TOPIC/api/events</c>.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create($"Endpoint={Endpoint};Key={Key}");

    private EndpointReference Endpoint => Parent.GetEndpoint(EndpointName);

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
        [new("Endpoint", ReferenceExpression.Create($"{Endpoint}")), new("Key", ReferenceExpression.Create($"{Key}"))];
}
