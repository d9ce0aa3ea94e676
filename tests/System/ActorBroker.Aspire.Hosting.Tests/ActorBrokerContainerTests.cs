using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace ActorBroker.AspireHosting.Tests;

/// <summary>What an application host makes of a cluster of containers. tests/Suites/Packages runs one where there is Docker.</summary>
public sealed class ActorBrokerContainerTests
{
    private readonly IDistributedApplicationBuilder application = DistributedApplication.CreateBuilder();

    [Fact]
    public async Task Nodes_find_each_other_by_their_names()
    {
        application.AddActorBrokerContainer("messaging", "registry.example/actorbroker:1", port: 19092).WithBrokers(3);

        var containers = application.Resources.OfType<ContainerResource>().ToArray();
        var arguments = await Task.WhenAll(containers.Select(Resources.ArgumentsOf));

        Assert.All(arguments, static node => Assert.Equal("1@messaging:9093,2@messaging-2:9093,3@messaging-3:9093", Resources.Setting(node, "controller.quorum.voters")));
        Assert.Equal("OUTSIDE://localhost:19092,INSIDE://messaging:9095", Resources.Setting(arguments[0], "advertised.listeners"));
        Assert.All(containers, static node => Assert.Equal(("registry.example/actorbroker", "1"), (node.Annotations.OfType<ContainerImageAnnotation>().Single().Image, node.Annotations.OfType<ContainerImageAnnotation>().Single().Tag)));
    }

    [Fact]
    public async Task Containers_get_other_addresses_than_processes()
    {
        var kafka = application.AddActorBrokerContainer("messaging").WithBrokers(2);

        var inside = await kafka.Resource.ConnectionStringExpression.GetValueAsync(new ValueProviderContext { Network = KnownNetworkIdentifiers.DefaultAspireContainerNetwork }, default);

        Assert.Equal("messaging:9095,messaging-2:9095", inside);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Each_node_has_a_volume_of_its_own(bool isVolumeFirst)
    {
        var kafka = application.AddActorBrokerContainer("messaging");
        kafka = isVolumeFirst ? kafka.WithDataVolume("orders").WithBrokers(2) : kafka.WithBrokers(2).WithDataVolume("lost").WithDataVolume("orders");

        var volumes = application.Resources.SelectMany(static node => node.Annotations.OfType<ContainerMountAnnotation>()).Select(static volume => (volume.Source, volume.Target));

        Assert.Equal([("orders-1", "/var/lib/actorbroker"), ("orders-2", "/var/lib/actorbroker")], volumes);
    }
}
