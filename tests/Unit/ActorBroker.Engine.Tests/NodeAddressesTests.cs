using System.Net;
using ActorBroker.Engine.Remoting;

namespace ActorBroker.Engine.Tests;

public sealed class NodeAddressesTests
{
    [Theory]
    [InlineData("0:0:0:0:0:0:0:1", "[::1]")]
    [InlineData("2001:DB8::0A", "[2001:db8::a]")]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("broker-1", "broker-1")]
    public void Hosts_are_written_as_Akka_writes_them(string host, string expected) =>
        Assert.Equal($"akka.tcp://s@{expected}:1", NodeAddresses.Create("akka.tcp", "s", host, 1).ToString());

    [Theory]
    [InlineData("::1", "[::1]")]
    [InlineData("::1 127.0.0.1", "broker")]
    public async Task Only_a_name_without_an_IPv4_address_is_resolved_for_the_transport(string addresses, string expected)
    {
        var resolved = await NodeAddresses.ResolveIPv6OnlyAsync(
            NodeAddresses.Create("tcp", "s", "broker", 1), _ => Task.FromResult(addresses.Split(' ').Select(IPAddress.Parse).ToArray()));

        Assert.Equal(expected, resolved.Host);
    }
}
