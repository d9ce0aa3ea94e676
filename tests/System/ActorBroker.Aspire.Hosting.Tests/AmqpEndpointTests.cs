using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace ActorBroker.AspireHosting.Tests;

public sealed class AmqpEndpointTests
{
    private readonly IDistributedApplicationBuilder application = DistributedApplication.CreateBuilder();

    [Theory]
    [InlineData("MESSAGING_AMQPURI", "amqp://localhost:15001", "amqp.listener", "127.0.0.1:15001")]
    [InlineData("MESSAGING_AMQPMANAGEMENTURL", "http://localhost:15002", "amqp.management-listener", "127.0.0.1:15002")]
    public async Task A_reference_passes_the_addresses_on_which_the_node_listens(
        string variable, string url, string setting, string address)
    {
        var kafka = application.AddActorBroker("messaging").WithProgram(GetType().Assembly.Location).WithAmqp(15001, 15002);
        var shop = application.AddExecutable("shop", "shop", ".").WithReference(kafka).Resource;
        foreach (var endpoint in kafka.Resource.Annotations.OfType<EndpointAnnotation>())
        {
            endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", endpoint.Port!.Value);
        }

        var context = new EnvironmentCallbackContext(application.ExecutionContext, shop);
        foreach (var annotation in shop.Annotations.OfType<EnvironmentCallbackAnnotation>())
        {
            await annotation.Callback(context);
        }

        Assert.Equal(url, await ((IValueProvider)context.EnvironmentVariables[variable]).GetValueAsync());
        Assert.Equal(address, Resources.Setting(await Resources.ArgumentsOf(kafka.Resource), setting));
    }

    [Fact]
    public async Task Azure_s_SDKs_get_a_connection_string_for_the_AMQP_port()
    {
        var kafka = application.AddActorBroker("messaging").WithProgram(GetType().Assembly.Location);

        var bus = kafka.AddAzureMessaging("bus", "Config.json").Resource;

        var endpoint = kafka.Resource.Annotations.OfType<EndpointAnnotation>().Single(static one => one.Name == "amqp");
        endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", endpoint.Port!.Value);
        Assert.Equal(
            $"Endpoint=sb://localhost:{endpoint.Port};SharedAccessKeyName=RootManageSharedAccessKey;SharedAccessKey=SAS_KEY_VALUE;"
            + "UseDevelopmentEmulator=true",
            await bus.ConnectionStringExpression.GetValueAsync(default));
        Assert.Equal($"127.0.0.1:{endpoint.Port}", Resources.Setting(await Resources.ArgumentsOf(kafka.Resource), "amqp.listener"));
        Assert.Same(kafka.Resource, kafka.AddAzureMessaging("hubs").Resource.Parent);
    }

    [Fact]
    public async Task Event_Grid_has_an_endpoint_and_a_key()
    {
        var kafka = application.AddActorBroker("messaging").WithProgram(GetType().Assembly.Location);

        IResourceWithConnectionString events = kafka.AddEventGrid("events", port: 6500).Resource;

        var endpoint = kafka.Resource.Annotations.OfType<EndpointAnnotation>().Single(static one => one.Name == "event-grid");
        endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", 6500);
        Assert.Equal("Endpoint=http://localhost:6500;Key=AnyKeyWillDo", await events.ConnectionStringExpression.GetValueAsync(default));
        Assert.Equal(["Endpoint", "Key"], events.GetConnectionProperties().Select(static one => one.Key));
        Assert.Equal("127.0.0.1:6500", Resources.Setting(await Resources.ArgumentsOf(kafka.Resource), "event-grid.listener"));
    }

    [Fact]
    public async Task Only_the_first_container_opens_the_ports()
    {
        var kafka = application.AddActorBrokerContainer("messaging").WithAmqp().WithBrokers(2);

        var arguments = await Task.WhenAll(application.Resources.OfType<ContainerResource>().Select(Resources.ArgumentsOf));

        Assert.Equal([true, false], arguments.Select(static node => node.Contains("amqp.listener=0.0.0.0:5672")));
        Assert.Equal([true, false], arguments.Select(static node => node.Contains("console.allow-remote-anonymous=true")));
        Assert.Throws<InvalidOperationException>(() => kafka.WithAmqp());
    }
}
