using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace ActorBroker.AspireHosting.Tests;

public sealed class MqttEndpointTests
{
    private readonly IDistributedApplicationBuilder application = DistributedApplication.CreateBuilder();

    [Theory]
    [InlineData("MESSAGING_MQTTURI", "mqtt://localhost:15001", "mqtt.listener", "127.0.0.1:15001")]
    [InlineData("MESSAGING_MQTTWEBSOCKETURI", "ws://localhost:15002", "mqtt.websocket-listener", "127.0.0.1:15002")]
    [InlineData("ConnectionStrings__devices", "mqtt://localhost:15001", "mqtt.listener", "127.0.0.1:15001")]
    public async Task References_pass_the_addresses_on_which_the_node_listens(string variable, string url, string setting, string address)
    {
        var kafka = application.AddActorBroker("messaging").WithProgram(GetType().Assembly.Location).WithMqtt(15001, 15002);
        var plant = application.AddExecutable("plant", "plant", ".").WithReference(kafka).WithReference(kafka.AddMqtt("devices")).Resource;
        foreach (var endpoint in kafka.Resource.Annotations.OfType<EndpointAnnotation>())
        {
            endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", endpoint.Port!.Value);
        }

        var context = new EnvironmentCallbackContext(application.ExecutionContext, plant);
        foreach (var annotation in plant.Annotations.OfType<EnvironmentCallbackAnnotation>())
        {
            await annotation.Callback(context);
        }

        Assert.Equal(url, await ((IValueProvider)context.EnvironmentVariables[variable]).GetValueAsync());
        Assert.Equal(address, Resources.Setting(await Resources.ArgumentsOf(kafka.Resource), setting));
    }

    [Fact]
    public async Task Only_the_first_container_opens_the_ports()
    {
        var kafka = application.AddActorBrokerContainer("messaging").WithBrokers(2);
        kafka.AddMqtt("devices");

        var arguments = await Task.WhenAll(application.Resources.OfType<ContainerResource>().Select(Resources.ArgumentsOf));

        Assert.Equal([true, false], arguments.Select(static node => node.Contains("mqtt.listener=0.0.0.0:1883")));
        Assert.Throws<InvalidOperationException>(() => kafka.WithMqtt());
    }
}
