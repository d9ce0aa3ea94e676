using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Extension methods for a cluster's schema registry.</summary>
public static class ActorBrokerRegistryExtensions
{
    private const string Endpoint = "schema-registry";
    private const int ContainerPort = 8081;

    /// <summary>
    /// Exposes the schema registry as the first node's endpoint <c>schema-registry</c>. <c>WithReference</c> then also
    /// passes its URL to a project: in <c>MESSAGING_SCHEMAREGISTRYURL</c> for a cluster named "messaging".
    /// </summary>
    /// <param name="port">The registry's port on this machine; a free port by default.</param>
    /// <exception cref="InvalidOperationException">The method was already called for this cluster.</exception>
    public static IResourceBuilder<T> WithSchemaRegistry<T>(this IResourceBuilder<T> builder, int? port = null)
        where T : IActorBrokerResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        var cluster = builder.Resource.Cluster;
        var settings = cluster.FirstNodeSettings;
        var isContainer = builder.Resource is ContainerResource;
        port ??= FreePort.Next();
        if (!settings.TryAdd("registry.listener", isContainer ? $"0.0.0.0:{ContainerPort}" : $"127.0.0.1:{port}"))
        {
            throw new InvalidOperationException($"'{cluster.Name}' already has a schema registry. Call WithSchemaRegistry only once.");
        }

        if (isContainer)
        {
            cluster.AllowHttpFromOtherContainers();
        }

        return builder
            .WithHttpEndpoint(port, isContainer ? ContainerPort : null, Endpoint, isProxied: false)
            .WithConnectionProperty("SchemaRegistryUrl", ReferenceExpression.Create($"{builder.GetEndpoint(Endpoint)}"));
    }
}
