using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Model.Options;
using ActorBroker.Network.Tls;

namespace ActorBroker.Network.Tests.Tls;

public sealed class CertificateStoresTests : IDisposable
{
    private readonly TestCertificates certificates = new();
    private readonly X509Certificate2 intermediate;
    private readonly X509Certificate2 server;

    public CertificateStoresTests()
    {
        intermediate = certificates.Issue("CN=Intermediate", isAuthority: true);
        server = certificates.Issue("CN=server", intermediate, daysLeft: 300);
    }

    public static TheoryData<string> Forms => ["pem", "pem, others first", "pem, encrypted key", "pkcs12", "texts", "texts on one line", "files of parts"];

    [Theory]
    [MemberData(nameof(Forms))]
    public void A_key_store_is_read_in_every_form(string form)
    {
        var chain = $"{server.ExportCertificatePem()}\n{intermediate.ExportCertificatePem()}";
        var key = TestCertificates.KeyOf(server);
        var options = form switch
        {
            "pem" => new CertificateStoreOptions { Location = certificates.WriteKeyStore("store", server, intermediate) },
            "pem, others first" => new CertificateStoreOptions { Location = certificates.Write("store", $"{intermediate.ExportCertificatePem()}\n{server.ExportCertificatePem()}\n{key}") },
            "pem, encrypted key" => new CertificateStoreOptions { Location = certificates.Write("store", $"{EncryptedKey("secret")}\n{chain}"), KeyPassword = "secret" },
            "pkcs12" => new CertificateStoreOptions { Location = certificates.Write("store", new X509Certificate2Collection { intermediate, server }.Export(X509ContentType.Pkcs12, "secret")!), Password = "secret" },
            "texts" => new CertificateStoreOptions { Certificates = chain, Key = key },
            "texts on one line" => new CertificateStoreOptions { Certificates = chain.ReplaceLineEndings(" "), Key = key.ReplaceLineEndings(" ") },
            _ => new CertificateStoreOptions { Certificates = certificates.Write("chain", chain), Key = certificates.Write("key", key) },
        };

        var (certificate, issuers) = CertificateStores.LoadKeys(options);

        Assert.Equal(("CN=server", true), (certificate.Subject, certificate.HasPrivateKey));
        Assert.Contains(issuers, issuer => issuer.Subject == "CN=Intermediate");
    }

    [Fact]
    public void A_trust_store_is_read_in_every_form()
    {
        var der = certificates.Write("der", certificates.Root.RawData);
        var pkcs12 = certificates.Write("p12", new X509Certificate2Collection(X509CertificateLoader.LoadCertificate(certificates.Root.RawData)).Export(X509ContentType.Pkcs12, "secret")!);

        Assert.All(
            [
                new CertificateStoreOptions { Location = certificates.RootFile },
                new CertificateStoreOptions { Location = der },
                new CertificateStoreOptions { Location = pkcs12, Password = "secret" },
                new CertificateStoreOptions { Certificates = certificates.Root.ExportCertificatePem() },
            ],
            static (CertificateStoreOptions options) => Assert.Equal("CN=Test Root", Assert.Single(CertificateStores.LoadTrusted(options)).Subject));
    }

    [Fact]
    public void What_cannot_be_read_is_named_with_its_setting_and_what_to_do()
    {
        var other = certificates.Issue("CN=other");
        var pkcs12 = certificates.Write("p12", server.Export(X509ContentType.Pkcs12, "secret"));

        Assert.All(
            [
                (new CertificateStoreOptions { Location = "/nowhere/x.pem" },
                    "tls.keystore.location (Kafka: ssl.keystore.location): file /nowhere/x.pem does not exist"),
                (new CertificateStoreOptions { Location = pkcs12, Password = "wrong" }, "its password (tls.keystore.password) is wrong"),
                (new CertificateStoreOptions { Location = certificates.Write("jks", [0xFE, 0xED, 0xFE, 0xED, 0, 0]) }, "keytool -importkeystore"),
                (new CertificateStoreOptions { Location = certificates.RootFile }, "has no private key"),
                (new CertificateStoreOptions { Location = certificates.Write("key", TestCertificates.KeyOf(server)) }, "has no certificate"),
                (new CertificateStoreOptions { Certificates = server.ExportCertificatePem(), Key = TestCertificates.KeyOf(other) },
                    "no private key matches a certificate"),
                (new CertificateStoreOptions { Location = certificates.Write("text", "hello") }, "is neither PEM nor PKCS#12"),
            ],
            static ((CertificateStoreOptions Options, string Problem) bad) =>
                Assert.Contains(bad.Problem, Assert.Throws<TlsSettingsException>(() => CertificateStores.LoadKeys(bad.Options)).Message));
    }

    [Fact]
    public void Passwords_are_not_in_what_a_store_says_of_itself()
    {
        var options = new TlsOptions { KeyStore = new CertificateStoreOptions { Location = "/a.p12", Password = "secret", KeyPassword = "secret" }, TrustStore = new CertificateStoreOptions { Certificates = "-----BEGIN", Password = "secret" } };

        Assert.DoesNotContain("secret", options.ToString());
        Assert.Contains("/a.p12", options.ToString());
    }

    [Fact]
    public void Clients_stumble_over_nothing_in_a_good_certificate() => Assert.Empty(Advice(server, "localhost", 0, intermediate));

    [Theory]
    [InlineData("localhost", 290, "it expires on")]
    [InlineData("localhost", 301, "it expired on")]
    [InlineData("localhost", -400, "it is not valid before")]
    [InlineData("broker.example", 0, "it is not valid for the advertised host broker.example")]
    [InlineData("127.0.0.2", 0, "it is not valid for the advertised host 127.0.0.2")]
    public void What_clients_will_stumble_over_is_said(string host, int days, string problem) =>
        Assert.Contains(problem, Assert.Single(Advice(server, host, days, intermediate)));

    [Fact]
    public void A_certificate_without_the_one_that_issued_it_is_said() =>
        Assert.Contains("the issuer CN=Intermediate is in neither", Assert.Single(Advice(server, "localhost", 0)));

    public void Dispose() => certificates.Dispose();

    private IEnumerable<string> Advice(X509Certificate2 certificate, string host, int days, params X509Certificate2[] issuers)
    {
        var options = new TlsOptions
        {
            KeyStore = new CertificateStoreOptions { Location = certificates.WriteKeyStore("store", certificate, issuers) },
            TrustStore = new CertificateStoreOptions { Location = certificates.RootFile },
        };
        return CertificateAdvice.Find(ServerCredentials.Load(options), host, DateTimeOffset.UtcNow.AddDays(days));
    }

    private string EncryptedKey(string password) =>
        server.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem(password, new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1_000));
}
