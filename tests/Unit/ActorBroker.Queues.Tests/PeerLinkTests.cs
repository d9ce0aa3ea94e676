using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Peers;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Queues.Tests;

/// <summary>The test is the other node, and spells out its frames as docs/formats/peers.md describes them.</summary>
public sealed class PeerLinkTests : IDisposable
{
    private const string Purge = """{"kind":"purge","id":8}""";

    private readonly CancellationTokenSource deadline = new(TimeSpan.FromSeconds(60));
    private readonly TcpClient other = new();
    private readonly Inbox inbox = new();
    private int clusterVersion;

    [Fact]
    public async Task Frames_are_those_of_release_0_5_until_the_cluster_is_finalized()
    {
        var port = Start(accepts: false).Open(new PurgeQueue { Id = 8 }, inbox);
        await ExpectAsync("0000000000000001" + "00000017" + "00000000", Purge);

        Volatile.Write(ref clusterVersion, 1);
        port.Send(new PurgeQueue { Id = 8 });
        await ExpectAsync("81" + "0000000000000008" + "0000000000000001" + "00000017" + "00000000", Purge);
    }

    [Theory]
    [InlineData(0, """{"kind":"future","id":7}""")]
    [InlineData(1, """{"kind":"future","id":7}""")]
    [InlineData(1, """{"kind":"peek","maxCount":"all","id":7}""")]
    [InlineData(1, """{"id":7}""")]
    [InlineData(2, """{"kind":"purge","id":7}""")]
    [InlineData(2, "not JSON")]
    public async Task An_unknown_request_fails_and_its_channel_continues(int version, string json)
    {
        Start(accepts: true);
        await SendAsync(0, channel: 1, 0, """{"kind":"stats"}""");

        await SendAsync(version, channel: 1, request: 7, json);
        await SendAsync(1, channel: 1, request: 8, Purge);

        var reply = Assert.IsType<PeerReply>(await ReadAsync());
        Assert.Equal((7, QueueError.NotImplemented), (reply.Id, reply.Error));
        Assert.IsType<PurgeQueue>(await inbox.NextAsync(deadline.Token));
    }

    [Fact]
    public async Task An_unknown_response_fails_its_request()
    {
        var link = Start(accepts: false);
        link.Open(new PurgeQueue { Id = 7 }, inbox);

        await SendAsync(1, channel: 1, request: 7, """{"kind":"future","id":7}""");

        var reply = Assert.IsType<PeerReply>(await inbox.NextAsync(deadline.Token));
        Assert.Equal((7, QueueError.NotImplemented, false), (reply.Id, reply.Error, link.IsClosed));
    }

    [Fact]
    public async Task An_unknown_notification_ends_only_its_channel_on_both_nodes()
    {
        Start(accepts: true);
        await SendAsync(1, channel: 1, 0, """{"kind":"stats"}""");
        await SendAsync(1, channel: 2, 0, """{"kind":"stats"}""");

        await SendAsync(1, channel: 1, 0, """{"kind":"future"}""");
        await SendAsync(1, channel: 2, request: 8, Purge);

        Assert.Contains("upgrade", Assert.IsType<ChannelEnded>(await ReadAsync()).Reason);
        Assert.False(Assert.IsType<ChannelEnded>(await inbox.NextAsync(deadline.Token)).IsLost);
        Assert.IsType<PurgeQueue>(await inbox.NextAsync(deadline.Token));
    }

    [Fact]
    public async Task An_invalid_length_closes_the_link()
    {
        Start(accepts: false).Open(new PurgeQueue(), inbox);

        await SendAsync(1, channel: 1, 0, "");

        Assert.True(Assert.IsType<ChannelEnded>(await inbox.NextAsync(deadline.Token)).IsLost);
    }

    public void Dispose()
    {
        other.Dispose();
        deadline.Dispose();
    }

    private PeerLink Start(bool accepts)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        other.Connect((IPEndPoint)listener.LocalEndpoint);
        Stream stream = new NetworkStream(listener.AcceptSocket(), ownsSocket: true);
        var connection = new PeerConnection<PeerMessage>(new QueueCodec(), () => Volatile.Read(ref clusterVersion), NullLogger.Instance);
        var link = new PeerLink(connection, accepts ? (_, _) => inbox : null);
        _ = link.RunAsync(_ => Task.FromResult(stream), deadline.Token);
        return link;
    }

    private async Task SendAsync(int version, long channel, long request, string json)
    {
        var header = (version == 0 ? "" : $"8{version}{request:X16}") + $"{channel:X16}{json.Length:X8}00000000";
        await other.GetStream().WriteAsync((byte[])[.. Convert.FromHexString(header), .. Encoding.ASCII.GetBytes(json)]);
    }

    private async Task ExpectAsync(string header, string json)
    {
        Assert.Equal(header, Convert.ToHexString(await ReadAsync(header.Length / 2)));
        Assert.Equal(json, Encoding.ASCII.GetString(await ReadAsync(json.Length)));
    }

    private async Task<PeerMessage?> ReadAsync()
    {
        var header = await ReadAsync(16);
        return JsonSerializer.Deserialize(await ReadAsync((header[10] << 8) | header[11]), QueuePeerJson.Default.PeerMessage);
    }

    private async Task<byte[]> ReadAsync(int count)
    {
        var bytes = new byte[count];
        await other.GetStream().ReadExactlyAsync(bytes, deadline.Token);
        return bytes;
    }

    private sealed class Inbox : IPeerPort
    {
        private readonly Channel<PeerMessage> messages = Channel.CreateUnbounded<PeerMessage>();

        public void Send(PeerMessage message) => messages.Writer.TryWrite(message);

        public ValueTask<PeerMessage> NextAsync(CancellationToken cancellation) => messages.Reader.ReadAsync(cancellation);
    }
}
