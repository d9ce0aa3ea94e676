using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Extension methods for a cluster's queues.</summary>
public static class ActorBrokerAmqpExtensions
{
    private const string Endpoint = ActorBrokerAzureResource.AmqpEndpoint;
    internal const string ManagementEndpoint = "amqp-management";
    private const int ContainerPort = 5672;
    private const int ContainerManagementPort = 15672;

    /// <summary>
    /// Serves RabbitMQ's clients at the first node's endpoint <c>amqp</c>, and its management API at
    /// <c>amqp-management</c>. <c>WithReference</c> then also passes their addresses to a project: in
    /// <c>MESSAGING_AMQPURI</c> and <c>MESSAGING_AMQPMANAGEMENTURL</c> for a cluster named "messaging".
    /// </summary>
    /// <param name="port">The AMQP port on this machine; a free port by default.</param>
    /// <param name="managementPort">The management API's port on this machine; a free port by default.</param>
    /// <exception cref="InvalidOperationException">The method was already called for this cluster.</exception>
    public static IResourceBuilder<T> WithAmqp<T>(this IResourceBuilder<T> builder, int? port = null, int? managementPort = null)
        where T : IActorBrokerResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        var cluster = builder.Resource.Cluster;
        var settings = cluster.FirstNodeSettings;
        var isContainer = builder.Resource is ContainerResource;
        port ??= FreePort.Next();
        managementPort ??= FreePort.Next();
        if (!settings.TryAdd("amqp.listener", isContainer ? $"0.0.0.0:{ContainerPort}" : $"127.0.0.1:{port}"))
        {
            throw new InvalidOperationException($"'{cluster.Name}' already serves AMQP. Call WithAmqp only once.");
        }

        settings["amqp.management-listener"] = isContainer ? $"0.0.0.0:{ContainerManagementPort}" : $"127.0.0.1:{managementPort}";
        if (isContainer)
        {
            cluster.AllowHttpFromOtherContainers();
        }

        return builder
            .WithEndpoint(port, isContainer ? ContainerPort : null, scheme: "amqp", name: Endpoint, isProxied: false)
            .WithHttpEndpoint(managementPort, isContainer ? ContainerManagementPort : null, ManagementEndpoint, isProxied: false)
            .WithConnectionProperty("AmqpUri", ReferenceExpression.Create($"{builder.GetEndpoint(Endpoint)}"))
            .WithConnectionProperty("AmqpManagementUrl", ReferenceExpression.Create($"{builder.GetEndpoint(ManagementEndpoint)}"));
    }
}
