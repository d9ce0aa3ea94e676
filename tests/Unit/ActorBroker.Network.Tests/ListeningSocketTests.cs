using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;

namespace ActorBroker.Network.Tests;

public sealed class ListeningSocketTests
{
    [Theory]
    [InlineData("")]
    [InlineData("0.0.0.0")]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    public async Task Takes_connections_however_the_machine_is_named(string host)
    {
        using var listener = ListeningSocket.Open(new HostPort(host, 0), backlog: 1);
        var address = (IPEndPoint)listener.LocalEndPoint!;
        using var client = new TcpClient();

        await client.ConnectAsync(address.Address.Equals(IPAddress.Any) ? IPAddress.Loopback : address.Address, address.Port);

        using var accepted = await listener.AcceptAsync();
        Assert.True(accepted.Connected);
    }
}
