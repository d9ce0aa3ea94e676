namespace Aspire.Hosting.ApplicationModel;

/// <summary>A cluster as Azure's SDKs for Service Bus and Event Hubs use it.</summary>
public sealed class ActorBrokerAzureResource : Resource, IResourceWithConnectionString, IResourceWithParent<IActorBrokerResource>
{
    internal const string AmqpEndpoint = "amqp";

    private const string Credentials = "SharedAccessKeyName=RootManageSharedAccessKey;SharedAccessKey=SAS_KEY_VALUE";

    internal ActorBrokerAzureResource(string name, IActorBrokerResource parent)
        : base(name) => Parent = parent;

    /// <summary>Gets the cluster.</summary>
    public IActorBrokerResource Parent { get; }

    /// <summary>Gets the connection string, with the key of Microsoft's emulator. A cluster without keys and users accepts it.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create(
        $"Endpoint=sb://{Amqp.Property(EndpointProperty.HostAndPort)};{Credentials};UseDevelopmentEmulator=true");

    private EndpointReference Amqp => Parent.GetEndpoint(AmqpEndpoint);
}
