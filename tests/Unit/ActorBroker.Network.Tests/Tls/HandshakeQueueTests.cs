using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using ActorBroker.Network.Tls;

namespace ActorBroker.Network.Tests.Tls;

public sealed class HandshakeQueueTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim slots = new(0);
    private readonly TestCertificates certificates = new();
    private readonly Lazy<ServerCredentials> credentials;
    private readonly HandshakeQueue queue;

    public HandshakeQueueTests()
    {
        credentials = new(LoadCredentials);
        queue = HandshakeQueue.Of(slots);
    }

    public void Dispose()
    {
        slots.Dispose();
        certificates.Dispose();
    }

    [Fact]
    public async Task The_newest_handshake_goes_first_and_the_others_follow()
    {
        var older = queue.WaitAsync(isContinuing: false, static () => false);
        var newer = queue.WaitAsync(isContinuing: false, static () => false);

        slots.Release();

        Assert.True(await newer.WaitAsync(Timeout));
        Assert.False(older.IsCompleted);
        slots.Release();
        Assert.True(await older.WaitAsync(Timeout));
    }

    [Fact]
    public async Task Abandoned_handshakes_at_both_ends_use_no_slot()
    {
        var oldest = queue.WaitAsync(isContinuing: false, static () => true);
        var live = queue.WaitAsync(isContinuing: false, static () => false);
        var newest = queue.WaitAsync(isContinuing: false, static () => true);

        slots.Release();

        var granted = await Task.WhenAll(oldest, live, newest).WaitAsync(Timeout);
        Assert.Equal([false, true, false], granted);
        slots.Release();
        await Eventually.Holds(() => slots.CurrentCount == 1, "the slot is free again");
    }

    [Fact]
    public async Task A_client_that_left_while_it_waited_gets_no_handshake()
    {
        using var connection = await ConnectAsync();
        await AwaitWaitingAsync(1);
        connection.Client.Dispose();
        await Eventually.Holds(() => connection.Transport.HasEnded, "the client has left");

        slots.Release();

        var error = await Assert.ThrowsAsync<TlsHandshakeException>(() => connection.Accepting.WaitAsync(Timeout));
        Assert.Contains("limits.tls-handshakes", error.Message, StringComparison.Ordinal);
        await Eventually.Holds(() => slots.CurrentCount == 1, "the slot is free again");
    }

    [Fact]
    public async Task A_connection_that_the_node_closed_while_it_waited_gets_no_handshake()
    {
        using var connection = await ConnectAsync();
        await AwaitWaitingAsync(1);
        connection.Transport.Abort();

        slots.Release();

        await Assert.ThrowsAsync<TlsHandshakeException>(() => connection.Accepting.WaitAsync(Timeout));
        Assert.False(connection.Connecting.IsCompletedSuccessfully);
        await Eventually.Holds(() => slots.CurrentCount == 1, "the slot is free again");
    }

    [Fact]
    public async Task A_handshake_that_the_node_has_responded_to_goes_before_newer_ones()
    {
        var continuing = queue.WaitAsync(isContinuing: true, static () => false);
        var newer = queue.WaitAsync(isContinuing: false, static () => false);

        slots.Release();

        Assert.True(await continuing.WaitAsync(Timeout));
        Assert.False(newer.IsCompleted);
    }

    [Fact]
    public async Task All_clients_of_a_burst_are_admitted_through_one_slot()
    {
        var connections = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => ConnectAsync()));
        await AwaitWaitingAsync(connections.Length);

        slots.Release();

        await Task.WhenAll(connections.SelectMany(static one => new[] { one.Accepting, one.Connecting })).WaitAsync(Timeout);
        await Eventually.Holds(() => slots.CurrentCount == 1, "the slot is free again");
        Array.ForEach(connections, static connection => connection.Dispose());
    }

    private Task AwaitWaitingAsync(int count) => Eventually.Holds(() => queue.Count == count, "the handshakes wait for a slot");

    private async Task<Connection> ConnectAsync()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var transport = new TlsTransport(await listener.AcceptSocketAsync());
        var stream = new SslStream(client.GetStream());
        var accepting = transport.AcceptAsync(credentials.Value, slots, TimeProvider.System);
        return new Connection(stream, transport, accepting, stream.AuthenticateAsClientAsync(certificates.ClientOptions()));
    }

    private ServerCredentials LoadCredentials()
    {
        var store = new CertificateStoreOptions { Location = certificates.WriteKeyStore("store", certificates.Issue("CN=localhost")) };
        return ServerCredentials.Load(new TlsOptions { KeyStore = store });
    }

    private sealed record Connection(SslStream Client, TlsTransport Transport, Task Accepting, Task Connecting) : IDisposable
    {
        public void Dispose()
        {
            Client.Dispose();
            Transport.Dispose();
        }
    }
}
