using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>Adds clusters of ActorBroker to an application.</summary>
public static class ActorBrokerBuilderExtensions
{
    private const int MostBrokers = 9;

    /// <summary>
    /// Adds a Kafka cluster of one node, as a process of this machine. <c>WithReference</c> gives its address to a project as the connection string of this name; <c>WaitFor</c> waits until all
    /// nodes serve and all topics are there. Its records are gone at the next start unless a volume is added.
    /// </summary>
    /// <param name="port">Where clients find the first node; any free port by default.</param>
    public static IResourceBuilder<ActorBrokerResource> AddActorBroker(this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var cluster = new ActorBrokerResource(name, builder.AppHostDirectory, port ?? FreePort.Next());
        return builder.AddResource(cluster).WithProcess(cluster, cluster.First).WithCluster()
            .WithHttpEndpoint(port: cluster.First.ConsolePort, name: ActorBrokerProcess.ConsoleEndpoint, isProxied: false);
    }

    /// <summary>Adds a Kafka cluster of one node, as a container. Otherwise it is like the one of <see cref="AddActorBroker"/>, but for the console, which it has not.</summary>
    /// <param name="image">With its tag: what <c>deploy/Dockerfile</c> makes.</param>
    /// <param name="port">Where clients on this machine find the first node; any free port by default.</param>
    public static IResourceBuilder<ActorBrokerContainerResource> AddActorBrokerContainer(this IDistributedApplicationBuilder builder, [ResourceName] string name, string image = "actorbroker:latest", int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentException.ThrowIfNullOrEmpty(image);
        var cluster = new ActorBrokerContainerResource(name, image, port ?? FreePort.Next());
        return builder.AddResource(cluster).WithContainer(cluster, cluster.Cluster.Nodes[0]).WithCluster();
    }

    /// <summary>Makes it a cluster of so many nodes, each a process or container of its own. With three or more, topics have three replicas, and any node may die.</summary>
    /// <exception cref="ArgumentOutOfRangeException">Fewer than one, or more than nine.</exception>
    /// <exception cref="InvalidOperationException">It was called before.</exception>
    public static IResourceBuilder<T> WithBrokers<T>(this IResourceBuilder<T> builder, int count)
        where T : IActorBrokerResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, MostBrokers);
        var cluster = builder.Resource.Cluster;
        if (cluster.Nodes.Count > 1)
        {
            throw new InvalidOperationException($"'{cluster.Name}' has {cluster.Nodes.Count} nodes already: call WithBrokers once.");
        }

        for (var id = 2; id <= count; id++)
        {
            var name = $"{cluster.Name}-{id}";
            if (builder.Resource is ActorBrokerContainerResource containers)
            {
                var container = new ContainerResource(name);
                cluster.Add(new ActorBrokerContainer(container, id, FreePort.Next()));
                builder.ApplicationBuilder.AddResource(container).WithContainer(containers, cluster.Nodes[^1]).WithParentRelationship(builder.Resource);
            }
            else if (builder.Resource is ActorBrokerResource processes)
            {
                var process = new ExecutableResource(name, "dotnet", builder.ApplicationBuilder.AppHostDirectory);
                cluster.Add(new ActorBrokerProcess(process, id, FreePort.Next()));
                builder.ApplicationBuilder.AddResource(process).WithProcess(processes, cluster.Nodes[^1]).WithParentRelationship(builder.Resource);
            }
        }

        return builder;
    }

    /// <summary>Has a topic there before those start who wait for the cluster.</summary>
    /// <param name="partitions">The cluster's default when it is missing.</param>
    /// <param name="configs">Its settings, by Kafka's names.</param>
    public static IResourceBuilder<T> WithTopic<T>(this IResourceBuilder<T> builder, string name, int? partitions = null, IReadOnlyDictionary<string, string?>? configs = null)
        where T : IActorBrokerResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        builder.Resource.Cluster.Topics[name] = new ActorBrokerTopic(partitions ?? -1, configs ?? new Dictionary<string, string?>());
        return builder;
    }

    /// <summary>Gives all nodes a setting, by Kafka's name or ours. A name that does not exist ends them with an error that names the nearest one.</summary>
    public static IResourceBuilder<T> WithSetting<T>(this IResourceBuilder<T> builder, string name, string value)
        where T : IActorBrokerResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Resource.Cluster.Settings[name] = value;
        return builder;
    }

    private static IResourceBuilder<T> WithCluster<T>(this IResourceBuilder<T> builder)
        where T : IActorBrokerResource
    {
        var cluster = builder.Resource.Cluster;
        var check = $"{cluster.Name}_check";
        builder.ApplicationBuilder.Services.AddHealthChecks().Add(new HealthCheckRegistration(check, _ => new ActorBrokerHealthCheck(cluster), failureStatus: null, tags: null));
        return builder.WithHealthCheck(check).OnResourceReady((_, _, cancellation) => ActorBrokerAdmin.CreateTopicsAsync(cluster, cancellation));
    }
}
