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
    private readonly HandshakeQueue queue;

    public HandshakeQueueTests() => queue = HandshakeQueue.Of(slots);

    public void Dispose() => slots.Dispose();

    [Fact]
    public async Task The_newest_handshake_goes_first_and_the_others_follow()
    {
        var older = queue.WaitAsync(static () => false);
        var newer = queue.WaitAsync(static () => false);

        slots.Release();

        Assert.True(await newer.WaitAsync(Timeout));
        Assert.False(older.IsCompleted);
        slots.Release();
        Assert.True(await older.WaitAsync(Timeout));
    }

    [Fact]
    public async Task Abandoned_handshakes_at_both_ends_use_no_slot()
    {
        var oldest = queue.WaitAsync(static () => true);
        var live = queue.WaitAsync(static () => false);
        var newest = queue.WaitAsync(static () => true);

        slots.Release();

        var granted = await Task.WhenAll(oldest, live, newest).WaitAsync(Timeout);
        Assert.Equal([false, true, false], granted);
        slots.Release();
        await Eventually.Holds(() => slots.CurrentCount == 1, "the slot is free again");
    }

    [Fact]
    public async Task A_client_that_left_while_it_waited_gets_no_handshake()
    {
        using var certificates = new TestCertificates();
        var store = new CertificateStoreOptions { Location = certificates.WriteKeyStore("store", certificates.Issue("CN=localhost")) };
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var transport = new TlsTransport(await listener.AcceptSocketAsync());
        await using var stream = new SslStream(client.GetStream());
        var accepting = transport.AcceptAsync(ServerCredentials.Load(new TlsOptions { KeyStore = store }), slots, TimeProvider.System);
        var connecting = stream.AuthenticateAsClientAsync(certificates.ClientOptions());
        await Eventually.Holds(() => queue.Count == 1, "the handshake waits for a slot");
        client.Dispose();
        await Assert.ThrowsAnyAsync<Exception>(() => connecting);
        await Eventually.Holds(() => transport.HasEnded, "the client has left");

        slots.Release();

        var error = await Assert.ThrowsAsync<TlsHandshakeException>(() => accepting.WaitAsync(Timeout));
        Assert.Contains("limits.tls-handshakes", error.Message, StringComparison.Ordinal);
        await Eventually.Holds(() => slots.CurrentCount == 1, "the slot is free again");
    }
}
