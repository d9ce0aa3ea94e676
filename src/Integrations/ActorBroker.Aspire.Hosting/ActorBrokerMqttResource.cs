namespace Aspire.Hosting.ApplicationModel;

/// <summary>A cluster as MQTT clients use it.</summary>
public sealed class ActorBrokerMqttResource : Resource, IResourceWithConnectionString, IResourceWithParent<IActorBrokerResource>
{
    internal const string Endpoint = "mqtt";

    internal ActorBrokerMqttResource(string name, IActorBrokerResource parent)
        : base(name) => Parent = parent;

    /// <summary>Gets the cluster.</summary>
    public IActorBrokerResource Parent { get; }

    /// <summary>Gets the connection string, such as <c>mqtt://localhost:1883</c>.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create($"{Parent.GetEndpoint(Endpoint)}");
}
