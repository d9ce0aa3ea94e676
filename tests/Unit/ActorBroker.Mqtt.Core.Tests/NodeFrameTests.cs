using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using ActorBroker.Mqtt.Hosting;
using ActorBroker.Mqtt.State;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.Peers;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Mqtt;

public sealed class NodeFrameTests
{
    [Theory]
    [InlineData(0, "00000021")]
    [InlineData(1, "81" + "0000000000000005" + "0000000000000000" + "00000021" + "00000000")]
    public async Task Frames_keep_their_layout_and_an_unknown_one_names_its_connection(int version, string header)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        using var other = new TcpClient();
        listener.Start();
        await other.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var received = Channel.CreateUnbounded<NodeMessage>();
        var receiver = new LocalChannel(new ConnectionMailbox(() => { }, received.Writer.Complete), one => received.Writer.TryWrite(one));
        var connection = new PeerConnection<NodeMessage>(new NodeCodec(), () => version, NullLogger.Instance);
        _ = connection.RunAsync(async closed => (await listener.AcceptTcpClientAsync(closed)).GetStream(), receiver, deadline.Token);

        connection.Send(0, new SessionUpdated(5, IsStored: false));
        await other.GetStream().WriteAsync((byte[])[.. Frame("unknown"), .. Frame("updated")]);

        var sent = new byte[Frame("updated").Length];
        await other.GetStream().ReadExactlyAsync(sent, deadline.Token);
        Assert.Equal(Frame("updated"), sent);
        Assert.Equal(5, Assert.IsType<UnknownMessage>(await received.Reader.ReadAsync(deadline.Token)).Connection);
        Assert.Equal(new SessionUpdated(5, IsStored: false), await received.Reader.ReadAsync(deadline.Token));

        byte[] Frame(string type) =>
            [.. Convert.FromHexString(header), .. Encoding.ASCII.GetBytes($$"""{"type":"{{type}}","connection":5}""")];
    }
}
