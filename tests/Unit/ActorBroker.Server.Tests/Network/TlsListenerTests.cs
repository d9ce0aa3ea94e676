using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Harness;
using ActorBroker.Model.Options;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Tests.Network;

public sealed class TlsListenerTests : IDisposable
{
    /// <summary>Longer than the files are left alone, and than a client may let the node wait.</summary>
    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(11);

    private readonly TestCertificates certificates = new();

    public void Dispose() => certificates.Dispose();

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task Requests_are_answered_in_every_size(SslProtocols version)
    {
        await using var server = new TestServer(listener: TlsListeners.Create(certificates), limits: new LimitOptions { RequestMaxBytes = 10 << 20 });
        var options = certificates.ClientOptions();
        options.EnabledSslProtocols = version;
        using var client = await TestClient.ConnectAsync(server.Address, tls: options);

        foreach (var length in new[] { 1, 16_000, 16_384, 30_000 })
        {
            // Two at once: the second begins in the middle of what is decrypted together.
            var (first, second) = (new string('a', length), new string('b', length));
            await client.SendAsync([.. TestClient.Echo(first, 1), .. TestClient.Echo(second, 2)]);

            Assert.Equal((first, second), (await client.ReceiveEchoAsync(), await client.ReceiveEchoAsync()));
        }
    }

    [Theory]
    [InlineData("none", "it has no certificate")]
    [InlineData("expired", "CN=alice) was rejected")]
    [InlineData("foreign", "CN=alice) was rejected")]
    [InlineData("self-signed", "CN=alice) was rejected")]
    [InlineData("withdrawn", "was revoked")]
    public async Task Without_a_good_certificate_nobody_gets_in_where_one_is_required(string kind, string reason)
    {
        using var foreign = new TestCertificates();
        using var withdrawn = certificates.Issue("CN=alice");
        using var certificate = kind switch
        {
            "none" => null,
            "expired" => certificates.Issue("CN=alice", daysLeft: -1),
            "foreign" => foreign.Issue("CN=alice"),
            "self-signed" => TestCertificates.IssueSelfSigned("CN=alice"),
            _ => withdrawn,
        };
        await using var server = new TestServer(listener: TlsListeners.Create(certificates, ClientAuthentication.Required, certificates.WriteRevocations("list.pem", withdrawn)));

        await IsRefused(server, certificate);

        await server.Log.SaysAsync(reason);
        Assert.Equal("in", await EchoAs(server, certificates.Issue("CN=alice"), "in"));
    }

    [Fact]
    public async Task A_client_is_the_user_that_the_rules_make_of_its_certificate()
    {
        await using var server = new TestServer(
            listener: TlsListeners.Create(certificates, ClientAuthentication.Requested, rules: "RULE:^CN=([^,]+),O=Example$/$1/U"), handlers: new PrincipalHandler());

        Assert.Equal("User:ALICE", await Principal(certificates.Issue("CN=alice, O=Example")));
        Assert.Equal("User:ANONYMOUS", await Principal(null));
        await IsRefused(server, certificates.Issue("CN=alice"));
        await server.Log.SaysAsync("no rule maps the certificate name CN=alice");

        async Task<string?> Principal(X509Certificate2? certificate)
        {
            using var client = await TestClient.ConnectAsync(server.Address, tls: certificates.ClientOptions(certificate));
            await client.SendAsync(TestClient.Frame(new DescribeClusterRequest(), 0, 1));
            return (await client.ReceiveAsync<DescribeClusterResponse>(version: 0)).ClusterId;
        }
    }

    [Fact]
    public async Task An_old_version_of_tls_is_refused()
    {
        await using var server = new TestServer(listener: TlsListeners.Create(certificates));
        using var client = await server.ConnectAsync();

        await client.SendAsync(HelloOfTls11());

        var alert = new byte[7];
        await client.ReceiveExactlyAsync(alert);
        Assert.Equal((21, 70), (alert[0], alert[6])); // an alert: protocol_version
        await client.IsClosedByServerAsync();
        await server.Log.SaysAsync("the TLS handshake failed");
    }

    [Fact]
    public async Task A_client_without_tls_is_told_apart_and_closed()
    {
        await using var server = new TestServer(listener: TlsListeners.Create(certificates));
        using var client = await server.ConnectAsync();

        await client.SendAsync(TestClient.Echo("hello", 1));

        await client.IsClosedByServerAsync();
        await server.Log.SaysAsync("it sent plaintext to a TLS listener");
    }

    [Fact]
    public async Task A_client_with_tls_is_told_apart_where_there_is_none()
    {
        await using var server = new TestServer();

        await Assert.ThrowsAnyAsync<IOException>(() => TestClient.ConnectAsync(server.Address, tls: certificates.ClientOptions()));

        await server.Log.SaysAsync("the client uses TLS on a listener without TLS");
    }

    [Fact]
    public async Task Clients_that_stall_in_the_handshake_keep_nobody_waiting_and_are_closed()
    {
        await using var server = new TestServer(listener: TlsListeners.Create(certificates), limits: new LimitOptions { TlsHandshakes = 1, ConnectionsMaxIdleMs = -1 });
        var stalled = new List<TestClient>();
        for (var i = 0; i < 10; i++)
        {
            stalled.Add(await server.ConnectAsync());
            await stalled[i].SendAsync(HelloOfTls11()[..(5 * i)]);
        }

        using var client = await TestClient.ConnectAsync(server.Address, tls: certificates.ClientOptions());
        await client.SendAsync(TestClient.Echo("in", 1));

        Assert.Equal("in", await client.ReceiveEchoAsync());
        await Eventually.Holds(
            () =>
            {
                server.Time.Advance(AWhile);
                return server.Host.ConnectionCount == 1;
            },
            "those that stalled are closed");
        await server.Log.SaysAsync("it did not finish the TLS handshake in time");
        stalled.ForEach(static client => client.Dispose());
    }

    [Fact]
    public async Task New_certificates_count_for_new_connections_and_open_ones_stay()
    {
        await using var server = new TestServer(listener: TlsListeners.Create(certificates), limits: new LimitOptions { ConnectionsMaxIdleMs = -1 });
        using var before = await TestClient.ConnectAsync(server.Address, tls: certificates.ClientOptions());

        // Its own side of the handshake is over before the server's.
        await before.SendAsync(TestClient.Echo("in", 1));
        Assert.Equal("in", await before.ReceiveEchoAsync());

        certificates.WriteKeyStore("server.pem", certificates.Issue("CN=renewed"));
        server.Time.Advance(AWhile);
        using var after = await TestClient.ConnectAsync(server.Address, tls: certificates.ClientOptions());
        certificates.Write("server.pem", "-----BEGIN CERTIFICATE-----");
        server.Time.Advance(AWhile);
        using var last = await TestClient.ConnectAsync(server.Address, tls: certificates.ClientOptions());

        Assert.Equal(("CN=server", "CN=renewed", "CN=renewed"), (before.ServerCertificate, after.ServerCertificate, last.ServerCertificate));
        await server.Log.SaysAsync("failed to load the changed TLS files");
        await before.SendAsync(TestClient.Echo("still here", 2));
        Assert.Equal("still here", await before.ReceiveEchoAsync());
    }

    [Fact]
    public async Task Who_was_let_in_before_does_not_come_back_after_the_certificate_was_withdrawn()
    {
        var list = certificates.WriteRevocations("list.pem");
        await using var server = new TestServer(listener: TlsListeners.Create(certificates, ClientAuthentication.Required, list), limits: new LimitOptions { ConnectionsMaxIdleMs = -1 });
        using var alice = certificates.Issue("CN=alice");

        // Twice, so that the second could resume the first one's session.
        Assert.Equal("1", await EchoAs(server, alice, "1"));
        Assert.Equal("2", await EchoAs(server, alice, "2"));
        certificates.WriteRevocations("list.pem", alice);
        server.Time.Advance(AWhile);

        await IsRefused(server, alice);
    }

    [Fact]
    public void A_listener_without_a_certificate_says_what_is_missing()
    {
        var listener = TlsListeners.Create(certificates);
        var broken = listener with { Tls = listener.Tls! with { KeyStore = new CertificateStoreOptions { Location = "/nowhere/server.pem" } } };

        var problem = Assert.Throws<ListenerException>(() => new TestServer(listener: broken));

        Assert.Equal(
            "listener SSL: tls.keystore.location (Kafka: ssl.keystore.location): file /nowhere/server.pem does not exist", problem.Message);
    }

    [Fact]
    public async Task Who_says_goodbye_and_stays_is_closed()
    {
        // More than the pool has threads at first: if they waited for the client, nobody would be served.
        await using var server = new TestServer(listener: TlsListeners.Create(certificates), limits: new LimitOptions { ConnectionsMaxIdleMs = -1 });
        var clients = new List<TestClient>();
        for (var i = 0; i < 20; i++)
        {
            clients.Add(await TestClient.ConnectAsync(server.Address, tls: certificates.ClientOptions()));
            await clients[i].SayGoodbyeAsync();
        }

        await Eventually.Holds(() => server.Host.ConnectionCount == 0, "they are closed");
        clients.ForEach(static client => client.Dispose());
    }

    [Fact]
    public void A_listener_that_is_to_encrypt_and_cannot_does_not_open()
    {
        var problem = Assert.Throws<ListenerException>(() => new TestServer(listener: TlsListeners.Create(certificates) with { Tls = null }));

        Assert.Contains("requires TLS", problem.Message);
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task A_client_can_choose_its_certificate_by_the_listed_issuers(SslProtocols version)
    {
        await using var server = new TestServer(listener: TlsListeners.Create(certificates, ClientAuthentication.Required));
        using var alice = certificates.Issue("CN=alice");
        var options = certificates.ClientOptions();
        options.EnabledSslProtocols = version;
        options.LocalCertificateSelectionCallback = (_, _, _, _, issuers) => issuers.Contains(alice.Issuer) ? alice : null!;

        using var client = await TestClient.ConnectAsync(server.Address, tls: options);
        await client.SendAsync(TestClient.Echo("hello", 1));

        Assert.Equal("hello", await client.ReceiveEchoAsync());
    }

    [Theory]
    [InlineData(SecurityProtocol.SaslPlaintext)]
    [InlineData(SecurityProtocol.SaslSsl)]
    public void Where_clients_are_to_log_in_and_nobody_asks_them_to_nothing_starts(SecurityProtocol protocol)
    {
        var problem = Assert.Throws<ArgumentException>(() => new TestServer(listener: TlsListeners.Create(certificates) with { Protocol = protocol }));

        Assert.Contains("listener SSL requires authentication, but no SASL mechanism is enabled", problem.Message);
    }

    /// <summary>With TLS 1.3 the client learns of it only after its side of the handshake.</summary>
    private async Task IsRefused(TestServer server, X509Certificate2? certificate)
    {
        TestClient client;
        try
        {
            client = await TestClient.ConnectAsync(server.Address, tls: certificates.ClientOptions(certificate));
        }
        catch (Exception refused) when (refused is IOException or AuthenticationException)
        {
            return;
        }

        using (client)
        {
            await client.IsClosedByServerAsync();
        }
    }

    private async Task<string> EchoAs(TestServer server, X509Certificate2 certificate, string text)
    {
        using var client = await TestClient.ConnectAsync(server.Address, tls: certificates.ClientOptions(certificate));
        await client.SendAsync(TestClient.Echo(text, 1));
        return await client.ReceiveEchoAsync();
    }

    /// <summary>A client's first words when it knows TLS 1.1 and no newer version.</summary>
    private static byte[] HelloOfTls11()
    {
        byte[] body = [3, 2, .. new byte[32], 0, 0, 4, 0xC0, 0x13, 0, 0x2F, 1, 0];
        byte[] hello = [22, 3, 1, 0, 0, 1, 0, 0, (byte)body.Length, .. body];
        BinaryPrimitives.WriteUInt16BigEndian(hello.AsSpan(3), (ushort)(hello.Length - 5));
        return hello;
    }

    /// <summary>Answers DescribeCluster with who asks, as the cluster's id.</summary>
    private sealed class PrincipalHandler() : ApiHandler<DescribeClusterRequest>(0, 0)
    {
        public override IReadOnlyList<Need> Needs => [];

        protected override void Handle(RequestContext context, DescribeClusterRequest request) =>
            context.Complete(new DescribeClusterResponse { ClusterId = context.Connection.Principal.ToString() });
    }
}
