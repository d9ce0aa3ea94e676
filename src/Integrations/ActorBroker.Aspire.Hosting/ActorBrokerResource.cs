namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// A cluster of ActorBroker, which Kafka's clients talk to. The resource is its first node; further nodes are resources below it.
/// Its connection string is what clients know as <c>bootstrap.servers</c>, as that of Aspire's own Kafka resource.
/// </summary>
public interface IActorBrokerResource : IResourceWithConnectionString, IResourceWithEndpoints, IResourceWithArgs
{
    internal ActorBrokerCluster Cluster { get; }
}

/// <summary>A cluster whose nodes are processes of this machine.</summary>
public sealed class ActorBrokerResource : ExecutableResource, IActorBrokerResource
{
    internal ActorBrokerResource(string name, string workingDirectory, int port)
        : base(name, "dotnet", workingDirectory)
    {
        Cluster = new ActorBrokerCluster(name);
        First = new ActorBrokerProcess(this, 1, port);
        Cluster.Add(First);
    }

    /// <summary>All nodes, <c>host:port</c> separated by commas.</summary>
    public ReferenceExpression ConnectionStringExpression => Cluster.ConnectionString;

    ActorBrokerCluster IActorBrokerResource.Cluster => Cluster;

    internal ActorBrokerCluster Cluster { get; }

    internal ActorBrokerProcess First { get; }

    /// <summary>Where data is that stays from one run to the next; null for a place that is emptied at each start.</summary>
    internal string? DataDirectory { get; set; }

    /// <summary>The program; null for the one that came with the package.</summary>
    internal string? Program { get; set; }
}

/// <summary>A cluster whose nodes are containers.</summary>
public sealed class ActorBrokerContainerResource : ContainerResource, IActorBrokerResource
{
    internal ActorBrokerContainerResource(string name, string image, int port)
        : base(name)
    {
        Image = image;
        Cluster = new ActorBrokerCluster(name);
        Cluster.Add(new ActorBrokerContainer(this, 1, port));
    }

    /// <summary>All nodes, <c>host:port</c> separated by commas. Containers of the application get other addresses than processes.</summary>
    public ReferenceExpression ConnectionStringExpression => Cluster.ConnectionString;

    ActorBrokerCluster IActorBrokerResource.Cluster => Cluster;

    internal ActorBrokerCluster Cluster { get; }

    /// <summary>Of all nodes.</summary>
    internal string Image { get; }

    /// <summary>Says for a node where its data is that stays from one run to the next; null for a place that goes with the container.</summary>
    internal Func<ActorBrokerNode, ContainerMountAnnotation>? Data { get; set; }
}
