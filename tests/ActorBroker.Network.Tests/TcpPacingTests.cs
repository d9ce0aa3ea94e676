using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorBroker.Network.Tests;

public sealed class TcpPacingTests
{
    private const int TcpLevel = 6;
    private const int TcpCongestion = 13;

    /// <summary>Of these the system may lack some, or keep them from this user: the connection has the system's choice then.</summary>
    [Theory]
    [InlineData("bbr")]
    [InlineData("cubic")]
    [InlineData("reno")]
    public async Task Only_BBR_is_replaced(string wanted)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        _ = Record.Exception(() => socket.SetRawSocketOption(TcpLevel, TcpCongestion, Encoding.ASCII.GetBytes(wanted)));
        var before = CongestionControl(socket);

        TcpPacing.TurnOffWithinMachine(socket);

        Assert.Equal(before == "bbr" ? "reno" : before, CongestionControl(socket));
    }

    [Theory]
    [InlineData("127.0.0.2", "127.0.0.1", true)]
    [InlineData("::1", "::1", true)]
    [InlineData("::ffff:127.0.0.2", "::ffff:127.0.0.1", true)]
    [InlineData("192.0.2.1", "192.0.2.1", true)]
    [InlineData("192.0.2.1", "192.0.2.2", false)]
    [InlineData("2001:db8::1", "2001:db8::2", false)]
    public void Connections_to_other_machines_are_told_apart(string local, string remote, bool isWithin) =>
        Assert.Equal(isWithin, TcpPacing.IsWithinMachine(IPAddress.Parse(local), IPAddress.Parse(remote)));

    private static string? CongestionControl(Socket socket)
    {
        var name = new byte[16];
        return OperatingSystem.IsLinux() ? Encoding.ASCII.GetString(name, 0, socket.GetRawSocketOption(TcpLevel, TcpCongestion, name)).TrimEnd('\0') : null;
    }
}
