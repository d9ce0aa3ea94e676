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
    [InlineData("::1 127.0.0.1", "127.0.0.1")]
    public void The_transport_prefers_an_IPv4_address(string addresses, string expected) => Assert.Equal(
        expected, NodeAddresses.Create("tcp", "s", "broker", 1).WithResolvedHost([.. addresses.Split(' ').Select(IPAddress.Parse)]).Host);
}
