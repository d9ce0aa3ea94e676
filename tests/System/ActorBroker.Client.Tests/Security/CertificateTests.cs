using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client.Tests;

/// <summary>Connections over TLS to a node that shows one certificate or another.</summary>
public sealed class CertificateTests : IDisposable
{
    private const string Password = "kept to itself";

    private readonly TestCertificates certificates = new();

    public void Dispose() => certificates.Dispose();

    [Theory]
    [InlineData(SslProtocols.None)]
    [InlineData(SslProtocols.Tls12)]
    public async Task A_broker_is_believed_whose_certificate_the_trust_store_signed(SslProtocols protocols)
    {
        using var broker = Broker(certificates.Issue("CN=broker"));

        Assert.Equal("encrypted", await ClusterIdAsync(broker, new ClientTls { TrustStore = CertificateStore.FromFile(certificates.RootFile), Protocols = protocols }));
    }

    [Fact]
    public async Task A_broker_that_nobody_vouches_for_is_refused_at_once()
    {
        using var broker = Broker(TestCertificates.IssueSelfSigned("CN=stranger"));

        var problem = await Assert.ThrowsAsync<KafkaAuthenticationException>(() => ClusterIdAsync(broker, new ClientTls { TrustStore = CertificateStore.FromFile(certificates.RootFile) }));

        Assert.Contains("CN=stranger is not accepted: its issuer (", problem.Message);
        Assert.Contains(") is not in the trust store", problem.Message);
        Assert.Equal(1, broker.Connections);
    }

    [Fact]
    public async Task Any_certificate_is_accepted_if_verification_is_turned_off()
    {
        using var broker = Broker(TestCertificates.IssueSelfSigned("CN=stranger"));
        var tls = TlsProperties.Bind(new PropertyValues([new("enable.ssl.certificate.verification", "false")]));

        Assert.Equal("encrypted", await ClusterIdAsync(broker, tls));
    }

    [Fact]
    public async Task A_token_endpoint_is_verified_with_its_own_authorities()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var sasl = SaslProperties.Bind(new PropertyValues(
        [
            new("sasl.mechanism", "OAUTHBEARER"), new("sasl.oauthbearer.token.endpoint.url", $"https://{listener.LocalEndpoint}/"),
            new("sasl.oauthbearer.client.id", "a"), new("sasl.oauthbearer.client.secret", "b"),
            new("https.ca.location", certificates.RootFile),
        ]));

        var token = sasl.Token!(CancellationToken.None).AsTask();
        using var client = await listener.AcceptTcpClientAsync();
        await using var stream = new SslStream(client.GetStream());
        await stream.AuthenticateAsServerAsync(Options(certificates.Issue("CN=issuer")));
        await stream.ReadAtLeastAsync(new byte[4096], 1);
        await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 22\r\n\r\n{\"access_token\":\"abc\"}"u8.ToArray());

        Assert.Equal("abc", await token);
    }

    [Fact]
    public async Task An_expired_certificate_is_called_that()
    {
        using var broker = Broker(certificates.Issue("CN=broker", daysLeft: -1));

        var problem = await Assert.ThrowsAsync<KafkaAuthenticationException>(() => ClusterIdAsync(broker, new ClientTls { TrustStore = CertificateStore.FromFile(certificates.RootFile) }));

        Assert.Contains("expired or not yet valid", problem.Message);
    }

    [Fact]
    public async Task A_certificate_for_another_host_is_refused_unless_that_is_not_checked()
    {
        using var broker = Broker(certificates.Issue("CN=elsewhere", isAuthority: true));
        var trusted = CertificateStore.FromFile(certificates.RootFile);

        var problem = await Assert.ThrowsAsync<KafkaAuthenticationException>(() => ClusterIdAsync(broker, new ClientTls { TrustStore = trusted }));

        Assert.Contains("CN=elsewhere is not valid for 127.0.0.1", problem.Message);
        Assert.Equal("encrypted", await ClusterIdAsync(broker, new ClientTls { TrustStore = trusted, CheckHostName = false }));
    }

    [Fact]
    public async Task A_trust_store_may_have_the_brokers_own_certificate_or_one_between()
    {
        var between = certificates.Issue("CN=between", isAuthority: true);
        var own = certificates.Issue("CN=broker", between);
        using var broker = Broker(own);

        Assert.Equal("encrypted", await ClusterIdAsync(broker, new ClientTls { TrustStore = CertificateStore.FromPem(between.ExportCertificatePem()) }));
        Assert.Equal("encrypted", await ClusterIdAsync(broker, new ClientTls { TrustStore = CertificateStore.FromPem(own.ExportCertificatePem()) }));
    }

    [Fact]
    public async Task A_certificate_that_only_claims_to_be_signed_by_one_between_is_refused()
    {
        var between = certificates.Issue("CN=between", isAuthority: true);
        using var broker = Broker(Forge("CN=broker", between));

        await Assert.ThrowsAsync<KafkaAuthenticationException>(
            () => ClusterIdAsync(broker, new ClientTls { TrustStore = CertificateStore.FromPem(between.ExportCertificatePem()), CheckHostName = false }));
    }

    [Theory]
    [InlineData("pem")]
    [InlineData("pkcs12")]
    public async Task The_client_shows_its_own_certificate(string format)
    {
        var own = certificates.Issue("CN=alice");
        var file = format == "pem"
            ? certificates.Write("alice.pem", own.ExportCertificatePem() + "\n" + own.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem(Password, new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000)))
            : certificates.Write("alice.p12", own.Export(X509ContentType.Pkcs12, Password));
        using var broker = Broker(certificates.Issue("CN=broker"), wantsCertificate: true);

        await ClusterIdAsync(broker, new ClientTls { TrustStore = CertificateStore.FromFile(certificates.RootFile), KeyStore = CertificateStore.FromFile(file, Password, Password) });

        Assert.Equal("CN=alice", broker.ClientCertificate?.Subject);
        Assert.DoesNotContain(Password, Assert.Throws<FormatException>(() => CertificateStore.FromFile(file, "wrong", "wrong")).Message);
    }

    [Fact]
    public void A_java_key_store_is_refused_with_the_command_that_converts_it()
    {
        var file = certificates.Write("old.jks", [0xFE, 0xED, 0xFE, 0xED, 0, 0, 0, 2]);

        var problem = Assert.Throws<FormatException>(() => CertificateStore.FromFile(file));

        Assert.Contains($"keytool -importkeystore -srckeystore {file} -destkeystore {file}.p12 -deststoretype PKCS12", problem.Message);
    }

    [Fact]
    public async Task Who_speaks_plain_text_where_tls_is_wanted_or_the_other_way_round_is_told_so()
    {
        using var encrypted = Broker(certificates.Issue("CN=broker"));
        using var plain = new ScriptedBroker(Answer);

        var toTls = await Assert.ThrowsAsync<KafkaException>(() => ClusterIdAsync(encrypted, null));
        var toPlain = await Assert.ThrowsAnyAsync<KafkaException>(() => ClusterIdAsync(plain, new ClientTls()));

        Assert.Contains("its listener may require TLS", toTls.Message);
        Assert.Contains("its listener may be plaintext", toPlain.Message);
    }

    [Fact]
    public async Task Requests_of_all_sizes_arrive_whole_over_tls()
    {
        int[] sizes = [1, 100, 16_000, 17_000, 200_000, 3];
        using var broker = new ScriptedBroker(static request => new SaslAuthenticateResponse { AuthBytes = ((SaslAuthenticateRequest)request).AuthBytes }, Options(certificates.Issue("CN=broker")));
        var options = Options(broker, new ClientTls { TrustStore = CertificateStore.FromFile(certificates.RootFile) });
        using var connection = await BrokerConnection.OpenAsync(BrokerAddress.Parse(broker.Address, -1), options, CancellationToken.None);

        var answers = await Task.WhenAll(sizes.Select(size => connection.SendAsync<SaslAuthenticateResponse>(new SaslAuthenticateRequest { AuthBytes = Enumerable.Repeat((byte)size, size).ToArray() }, CancellationToken.None)));

        Assert.All(sizes.Zip(answers), static pair => Assert.Equal(Enumerable.Repeat((byte)pair.First, pair.First), pair.Second.AuthBytes.ToArray()));
    }

    private static async Task<string?> ClusterIdAsync(ScriptedBroker broker, ClientTls? tls)
    {
        await using var admin = new KafkaAdmin(Options(broker, tls));
        return (await admin.DescribeClusterAsync()).ClusterId;
    }

    private static ClientOptions Options(ScriptedBroker broker, ClientTls? tls) => new()
    {
        BootstrapServers = broker.Address,
        Security = new ClientSecurity { Tls = tls },
        BootstrapTimeoutMs = 0,
    };

    private static IApiResponse Answer(IApiRequest request) => new DescribeClusterResponse { ClusterId = "encrypted" };

    private static ScriptedBroker Broker(X509Certificate2 certificate, bool wantsCertificate = false) => new(Answer, Options(certificate, wantsCertificate));

    private static SslServerAuthenticationOptions Options(X509Certificate2 certificate, bool wantsCertificate = false) => new()
    {
        ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
        ClientCertificateRequired = wantsCertificate,
        RemoteCertificateValidationCallback = static (_, _, _, _) => true,
    };

    /// <summary>Names the issuer and its key as a real one does, but is signed with another key.</summary>
    private static X509Certificate2 Forge(string name, X509Certificate2 issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var foreignKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        using var forged = request.Create(issuer.SubjectName, X509SignatureGenerator.CreateForECDsa(foreignKey), issuer.NotBefore, issuer.NotAfter, [1, 2, 3]);
        return forged.CopyWithPrivateKey(key);
    }
}
