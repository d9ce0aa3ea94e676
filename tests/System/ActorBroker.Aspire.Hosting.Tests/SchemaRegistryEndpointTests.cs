using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace ActorBroker.AspireHosting.Tests;

public sealed class SchemaRegistryEndpointTests
{
    private readonly IDistributedApplicationBuilder application = DistributedApplication.CreateBuilder();

    [Fact]
    public async Task A_reference_passes_the_url_on_which_the_node_listens()
    {
        var kafka = application.AddActorBroker("messaging").WithProgram(GetType().Assembly.Location).WithSchemaRegistry(18081);
        var shop = application.AddExecutable("shop", "shop", ".").WithReference(kafka).Resource;
        var endpoint = kafka.Resource.Annotations.OfType<EndpointAnnotation>().Single(static one => one.Name == "schema-registry");
        endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", endpoint.Port!.Value);

        var context = new EnvironmentCallbackContext(application.ExecutionContext, shop);
        foreach (var annotation in shop.Annotations.OfType<EnvironmentCallbackAnnotation>())
        {
            await annotation.Callback(context);
        }

        var url = (IValueProvider)context.EnvironmentVariables["MESSAGING_SCHEMAREGISTRYURL"];
        Assert.Equal("http://localhost:18081", await url.GetValueAsync());
        Assert.Equal("127.0.0.1:18081", Resources.Setting(await Resources.ArgumentsOf(kafka.Resource), "registry.listener"));
    }

    [Fact]
    public async Task Only_the_first_container_opens_the_port()
    {
        var kafka = application.AddActorBrokerContainer("messaging").WithSchemaRegistry().WithBrokers(2);

        var arguments = await Task.WhenAll(application.Resources.OfType<ContainerResource>().Select(Resources.ArgumentsOf));

        Assert.Equal([true, false], arguments.Select(static node => node.Contains("registry.listener=0.0.0.0:8081")));
        Assert.Equal([true, false], arguments.Select(static node => node.Contains("console.allow-remote-anonymous=true")));
        Assert.Throws<InvalidOperationException>(() => kafka.WithSchemaRegistry());
    }
}
