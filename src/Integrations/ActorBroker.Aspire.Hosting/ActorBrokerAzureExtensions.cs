using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Extension methods for applications that use Azure's SDKs for Service Bus, Event Hubs or Event Grid.</summary>
public static class ActorBrokerAzureExtensions
{
    private const int ContainerEventGridPort = 6500;

    /// <summary>
    /// Adds a resource whose connection string points Azure's SDKs at the cluster's first node. It calls
    /// <see cref="ActorBrokerAmqpExtensions.WithAmqp"/> unless you have.
    /// </summary>
    /// <param name="name">The name of the resource, which is that of the connection string in a project that references it.</param>
    /// <param name="configFile">
    /// The <c>Config.json</c> of Microsoft's emulator, relative to the application host. Its entities and hubs are created
    /// before waiting resources start.
    /// </param>
    public static IResourceBuilder<ActorBrokerAzureResource> AddAzureMessaging<T>(
        this IResourceBuilder<T> builder, [ResourceName] string name, string? configFile = null)
        where T : IActorBrokerResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        Prepare(builder, name, configFile);
        return builder.ApplicationBuilder.AddProtocol(new ActorBrokerAzureResource(name, builder.Resource));
    }

    /// <summary>
    /// Adds a resource with the endpoint and a key for Event Grid's SDKs. <c>WithReference</c> passes them to a project: in
    /// <c>EVENTS_ENDPOINT</c> and <c>EVENTS_KEY</c> for a resource named "events". It calls
    /// <see cref="ActorBrokerAmqpExtensions.WithAmqp"/> unless you have.
    /// </summary>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="configFile">
    /// The <c>appsettings.json</c> of an Event Grid emulator, relative to the application host. Its topics and subscriptions are created
    /// before waiting resources start.
    /// </param>
    /// <param name="port">The port on this machine; a free port by default. Only the first call for a cluster opens one.</param>
    public static IResourceBuilder<ActorBrokerEventGridResource> AddEventGrid<T>(
        this IResourceBuilder<T> builder, [ResourceName] string name, string? configFile = null, int? port = null)
        where T : IActorBrokerResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var isContainer = builder.Resource is ContainerResource;
        port ??= FreePort.Next();
        var settings = builder.Resource.Cluster.FirstNodeSettings;
        if (settings.TryAdd("event-grid.listener", isContainer ? $"0.0.0.0:{ContainerEventGridPort}" : $"127.0.0.1:{port}"))
        {
            settings["event-grid.public-url"] = $"http://localhost:{port}";
            builder.WithHttpEndpoint(
                port, isContainer ? ContainerEventGridPort : null, ActorBrokerEventGridResource.EndpointName, isProxied: false);
        }

        Prepare(builder, name, configFile);
        return builder.ApplicationBuilder.AddProtocol(new ActorBrokerEventGridResource(name, builder.Resource));
    }

    /// <summary>Opens the AMQP ports, and imports a file through them once the cluster is ready.</summary>
    private static void Prepare<T>(IResourceBuilder<T> builder, string name, string? configFile)
        where T : IActorBrokerResource
    {
        if (!builder.Resource.Cluster.FirstNodeSettings.ContainsKey("amqp.listener"))
        {
            builder.WithAmqp();
        }

        if (configFile is not null)
        {
            var path = Path.GetFullPath(configFile, builder.ApplicationBuilder.AppHostDirectory);
            var port = builder.Resource.Annotations.OfType<EndpointAnnotation>()
                .Single(static endpoint => endpoint.Name == ActorBrokerAmqpExtensions.ManagementEndpoint).Port!.Value;
            builder.OnResourceReady((_, _, cancellation) => ImportAsync(name, path, port, cancellation));
        }
    }

    /// <exception cref="DistributedApplicationException">The file or one of its entities is rejected.</exception>
    private static async Task ImportAsync(string name, string path, int port, CancellationToken cancellation)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var content = new ByteArrayContent(await File.ReadAllBytesAsync(path, cancellation).ConfigureAwait(false));
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        using var response = await client.PostAsync(new Uri($"http://localhost:{port}/api/azure-config"), content, cancellation)
            .ConfigureAwait(false);
        var report = await response.Content.ReadFromJsonAsync<JsonObject>(cancellation).ConfigureAwait(false);
        var problems = response.IsSuccessStatusCode
            ? report!["entities"]!.AsArray().Where(static item => $"{item!["result"]}" == "rejected")
                .Select(static item => $"{item!["kind"]} {item["name"]}: {item["detail"]}").ToList()
            : [$"{report!["message"]}"];
        if (problems.Count > 0)
        {
            throw new DistributedApplicationException($"'{name}' cannot import {path}:\n{string.Join('\n', problems)}");
        }
    }
}
