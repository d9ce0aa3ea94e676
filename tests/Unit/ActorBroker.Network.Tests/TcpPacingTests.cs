using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Model.Options;

namespace ActorBroker.Network.Tests;

public sealed class TcpPacingTests
{
    private const int TcpLevel = 6;
    private const int TcpCongestion = 13;

    /// <summary>The system may lack a congestion control, or keep it from this user: the socket has the system's choice then.</summary>
    [Theory]
    [InlineData("bbr", "127.0.0.1", true)]
    [InlineData("bbr", "127.0.1.7", true)]
    [InlineData("cubic", "127.0.0.1", true)]
    [InlineData("bbr", "0.0.0.0", false)]
    [InlineData("bbr", "192.0.2.1", false)]
    public void Only_BBR_is_replaced_and_only_for_the_loopback(string wanted, string address, bool isLoopback)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _ = Record.Exception(() => socket.SetRawSocketOption(TcpLevel, TcpCongestion, Encoding.ASCII.GetBytes(wanted)));
        var before = CongestionControl(socket);

        TcpPacing.TurnOffForLoopback(socket, IPAddress.Parse(address));

        Assert.Equal(before == "bbr" && isLoopback ? "reno" : before, CongestionControl(socket));
    }

    [Fact]
    public async Task Loopback_listeners_keep_the_congestion_control_of_the_OS()
    {
        using var listener = ListeningSocket.Open(new HostPort("127.0.0.1", 0), backlog: 1);
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndPoint!);

        using var accepted = await listener.AcceptAsync();

        Assert.Equal(CongestionControl(client.Client), CongestionControl(accepted));
    }

    private static string? CongestionControl(Socket socket)
    {
        var name = new byte[16];
        return OperatingSystem.IsLinux() ? Encoding.ASCII.GetString(name, 0, socket.GetRawSocketOption(TcpLevel, TcpCongestion, name)).TrimEnd('\0') : null;
    }
}
