using System.Security.Cryptography;
using ActorBroker.Harness;

namespace ActorBroker.Links.Tests;

public sealed class TunnelTests
{
    private readonly TaskCompletionSource<LinkTunnel> accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly byte[] header = RandomNumberGenerator.GetBytes(5_000);

    [Theory]
    [InlineData(false, "secret", true)]
    [InlineData(true, "", true)]
    [InlineData(false, "", false)]
    public async Task A_tunnel_carries_its_header_and_bytes_in_both_directions(bool isEncrypted, string cookie, bool isAuthenticated)
    {
        await using var nodes = new TestNodes(isEncrypted);
        var (one, two) = await nodes.StartPair(options => options with { Cookie = cookie, AllowsUnauthenticatedTunnels = !isAuthenticated });
        await using var client = await OpenAsync(one, two);
        var tunnel = await accepted.Task.WaitAsync(Eventually.Deadline);
        await using var server = tunnel.Transport.ToStream();
        var (sent, echoed) = (RandomNumberGenerator.GetBytes(1 << 20), new byte[1 << 20]);

        var echo = server.CopyToAsync(server);
        await Task.WhenAll(client.WriteAsync(sent).AsTask(), client.ReadExactlyAsync(echoed).AsTask()).WaitAsync(Eventually.Deadline);
        client.Close();
        await echo.WaitAsync(Eventually.Deadline);

        Assert.Equal(sent, echoed);
        Assert.Equal(header, tunnel.Header);
        Assert.Equal(isAuthenticated, tunnel.IsAuthenticated);
        Assert.Empty(two.Receiver.Heard<LinkBroken>());
    }

    [Theory]
    [InlineData("other", "secret")]
    [InlineData("", "secret")]
    [InlineData("", "")]
    public async Task A_node_without_the_shared_secret_is_rejected(string clientCookie, string serverCookie)
    {
        await using var nodes = new TestNodes();
        var one = nodes.Start(1, options => options with { Cookie = clientCookie, AllowsUnauthenticatedTunnels = true });
        var two = nodes.Start(2, options => options with { Cookie = serverCookie });

        var error = await Assert.ThrowsAsync<IOException>(() => OpenAsync(one, two));

        Assert.Contains("cluster.cookie", error.Message, StringComparison.Ordinal);
        await two.Hears<LinkRefused>();
        Assert.False(accepted.Task.IsCompleted);
    }

    [Fact]
    public async Task Disconnecting_a_node_fails_the_reads_that_wait_for_it()
    {
        await using var nodes = new TestNodes();
        var (one, two) = await nodes.StartPair(options => options with { Cookie = "secret" });
        await using var client = await OpenAsync(one, two);
        await using var server = (await accepted.Task.WaitAsync(Eventually.Deadline)).Transport.ToStream();
        var read = client.ReadExactlyAsync(new byte[1]).AsTask();

        one.Links.Tunnels.Disconnect(two.Id);

        await Assert.ThrowsAnyAsync<IOException>(() => read.WaitAsync(Eventually.Deadline));
    }

    private Task<Stream> OpenAsync(TestNode from, TestNode to)
    {
        to.Links.Tunnels.Handler = accepted.SetResult;
        return from.Links.Tunnels.OpenAsync(to.Id, to.Address, header, CancellationToken.None);
    }
}
