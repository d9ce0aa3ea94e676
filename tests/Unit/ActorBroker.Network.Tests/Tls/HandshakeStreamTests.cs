using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using ActorBroker.Network.Tls;

namespace ActorBroker.Network.Tests.Tls;

/// <summary>The handshake limits on the ports of AMQP, MQTT, STOMP and HTTP.</summary>
public sealed class HandshakeStreamTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim slots = new(0);
    private readonly TestCertificates certificates = new();
    private readonly List<IDisposable> connections = [];

    public void Dispose()
    {
        connections.ForEach(static connection => connection.Dispose());
        slots.Dispose();
        certificates.Dispose();
    }

    [Fact]
    public async Task All_clients_of_a_burst_are_admitted_through_one_slot_and_then_need_none()
    {
        var credentials = LoadCredentials(Timeout);
        List<Connection> burst = [];
        while (burst.Count < 10)
        {
            burst.Add(await ConnectAsync(credentials));
        }

        var connecting = burst.ConvertAll(one => one.Client.AuthenticateAsClientAsync(certificates.ClientOptions()));
        await AwaitWaitingAsync(burst.Count);
        slots.Release();
        await Task.WhenAll(connecting.Concat(burst.Select(static one => one.Accepting))).WaitAsync(Timeout);

        Assert.True(await slots.WaitAsync(Timeout));
        var (server, _) = await burst[0].Accepting;
        await burst[0].Client.WriteAsync("ping"u8.ToArray());
        var received = new byte[4];
        await server.ReadExactlyAsync(received).AsTask().WaitAsync(Timeout);
        Assert.Equal("ping"u8.ToArray(), received);
    }

    [Fact]
    public async Task A_client_that_stalls_in_its_handshake_holds_no_slot()
    {
        var credentials = LoadCredentials(TimeSpan.FromMinutes(10));
        var stalled = await ConnectAsync(credentials);
        await stalled.Socket.SendAsync(new byte[] { 22, 3, 1, 1, 0, 1 });
        await AwaitWaitingAsync(1);
        slots.Release();
        await AwaitWaitingAsync(0);

        var next = await ConnectAsync(credentials);
        await Task.WhenAll(next.Accepting, next.Client.AuthenticateAsClientAsync(certificates.ClientOptions())).WaitAsync(Timeout);

        Assert.False(stalled.Accepting.IsCompleted);
    }

    [Fact]
    public async Task A_silent_client_is_refused_with_the_name_of_the_timeout()
    {
        var silent = await ConnectAsync(LoadCredentials(TimeSpan.FromMilliseconds(100)));

        var error = await Assert.ThrowsAsync<TlsHandshakeException>(() => silent.Accepting.WaitAsync(Timeout));

        Assert.Contains("tls.handshake-timeout", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_left_while_it_waited_gets_no_handshake()
    {
        var leaving = await ConnectAsync(LoadCredentials(Timeout));
        _ = leaving.Client.AuthenticateAsClientAsync(certificates.ClientOptions());
        await AwaitWaitingAsync(1);
        leaving.Socket.Shutdown(SocketShutdown.Both);
        await Eventually.Holds(() => SocketTransport.HasClosed(leaving.Accepted), "the client has left");

        slots.Release();

        var error = await Assert.ThrowsAsync<TlsHandshakeException>(() => leaving.Accepting.WaitAsync(Timeout));
        Assert.Contains("limits.tls-handshakes", error.Message, StringComparison.Ordinal);
        await Eventually.Holds(() => slots.CurrentCount == 1, "the slot is free again");
    }

    private Task AwaitWaitingAsync(int count) =>
        Eventually.Holds(() => HandshakeQueue.Of(slots).Count == count, $"{count} handshakes wait for a slot");

    private async Task<Connection> ConnectAsync(ServerCredentials credentials)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var accepted = await listener.AcceptSocketAsync();
        connections.AddRange([client, accepted]);
        var accepting = EncryptedStream.AcceptAsync(new NetworkStream(accepted), credentials, null, slots);
        return new Connection(client.Client, new SslStream(client.GetStream()), accepted, accepting);
    }

    private ServerCredentials LoadCredentials(TimeSpan timeout)
    {
        var store = new CertificateStoreOptions { Location = certificates.WriteKeyStore("store", certificates.Issue("CN=localhost")) };
        return ServerCredentials.Load(new TlsOptions { KeyStore = store, HandshakeTimeoutMs = (int)timeout.TotalMilliseconds });
    }

    private sealed record Connection(Socket Socket, SslStream Client, Socket Accepted, Task<(Stream Stream, string? Name)> Accepting);
}
