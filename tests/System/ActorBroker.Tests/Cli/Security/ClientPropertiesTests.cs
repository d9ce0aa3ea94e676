using System.Security.Authentication;
using ActorBroker.Cli.Clients;
using ActorBroker.Client;

namespace ActorBroker.Tests.Cli;

/// <summary>Files for <c>--command-config</c>.</summary>
public sealed class ClientPropertiesTests : IDisposable
{
    private const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"alice\" password=\"hush\";";
    private const string Kerberos = "com.sun.security.auth.module.Krb5LoginModule required";
    private const string OAuth = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";

    private readonly TestCertificates certificates = new();

    public void Dispose() => certificates.Dispose();

    [Fact]
    public void Settings_of_connections_are_taken()
    {
        var read = Read("bootstrap.servers = a:1,b:2", "client.id=reports", "request.timeout.ms=5", "default.api.timeout.ms=6", "socket.connection.setup.timeout.ms=7", "retries=3");

        Assert.Equal(("a:1,b:2", "reports", 5, 6, 7), (read.BootstrapServers, read.ClientId, read.RequestTimeoutMs, read.ApiTimeoutMs, read.ConnectTimeoutMs));
    }

    [Theory]
    [InlineData("PLAINTEXT", false, false)]
    [InlineData("SSL", true, false)]
    [InlineData("SASL_PLAINTEXT", false, true)]
    [InlineData("sasl_ssl", true, true)]
    public void The_protocol_says_what_counts(string protocol, bool hasTls, bool hasSasl)
    {
        var security = Read($"security.protocol={protocol}", "sasl.mechanism=PLAIN", $"sasl.jaas.config={Plain}").Security;

        Assert.Equal((hasTls, hasSasl), (security?.Tls is not null, security?.Sasl is not null));
    }

    [Theory]
    [InlineData("PLAIN", Plain, "alice", "hush", false)]
    [InlineData("SCRAM-SHA-512", "org.apache.kafka.common.security.scram.ScramLoginModule required \\\n  username=bob \\\n  password=\"a\\\\\"b;c\" \\\n  tokenauth=true ;", "bob", "a\"b;c", true)]
    public void A_login_module_says_who_logs_in(string mechanism, string module, string user, string password, bool isToken)
    {
        var sasl = Read("security.protocol=SASL_SSL", $"sasl.mechanism={mechanism}", $"sasl.jaas.config={module}").Security!.Sasl!;

        Assert.Equal((mechanism, user, password, isToken), (sasl.Mechanism, sasl.UserName, sasl.Password, sasl.IsDelegationToken));
    }

    [Theory]
    [InlineData(Kerberos + " useKeyTab=true storeKey=true keyTab=\"/a.keytab\" principal=\"alice@R\";", "kafka", "alice@R", "/a.keytab", null)]
    [InlineData(Kerberos + " useTicketCache=true ticketCache=\"/a.cache\" serviceName=broker;", "broker", null, null, "/a.cache")]
    [InlineData(Kerberos + " useTicketCache=true;", "kafka", null, null, null)]
    public void Kerberos_is_set_as_for_Java(string module, string service, string? principal, string? keyTab, string? cache)
    {
        var sasl = Read("security.protocol=SASL_PLAINTEXT", $"sasl.jaas.config={module}").Security!.Sasl!;

        Assert.Equal(("GSSAPI", service, principal, keyTab, cache), (sasl.Mechanism, sasl.Kerberos!.ServiceName, sasl.Kerberos.Principal, sasl.Kerberos.KeyTab, sasl.Kerberos.TicketCache));
    }

    [Fact]
    public async Task Tokens_come_from_a_file_or_for_development_from_nobody()
    {
        var file = certificates.Write("token", "abc\n");
        var fromFile = Read("security.protocol=SASL_SSL", "sasl.mechanism=OAUTHBEARER", $"sasl.oauthbearer.token.endpoint.url=file://{file}", $"sasl.jaas.config={OAuth};").Security!.Sasl!;
        var unsecured = Read("security.protocol=SASL_SSL", "sasl.mechanism=OAUTHBEARER", $"sasl.jaas.config={OAuth} unsecuredLoginStringClaim_sub=\"carol\";").Security!.Sasl!;

        Assert.Equal("abc", await fromFile.Token!(CancellationToken.None));
        Assert.StartsWith("eyJhbGciOiJub25lIn0.eyJzdWIiOiJjYXJvbCIs", await unsecured.Token!(CancellationToken.None));
    }

    [Fact]
    public void Stores_are_read()
    {
        var own = certificates.WriteKeyStore("own.pem", certificates.Issue("CN=alice"));
        var pem = File.ReadAllText(certificates.RootFile).Trim().ReplaceLineEndings("\\n");

        var tls = Read("security.protocol=SSL", $"ssl.truststore.certificates={pem}", $"ssl.keystore.location={own}", "ssl.keystore.type=PEM", "ssl.endpoint.identification.algorithm=", "ssl.enabled.protocols=TLSv1.3").Security!.Tls!;

        Assert.Equal((false, true, false, SslProtocols.Tls13), (tls.TrustStore!.HasKey, tls.KeyStore!.HasKey, tls.CheckHostName, tls.Protocols));
    }

    [Theory]
    [InlineData("security.protocl=SSL", "line 1: security.protocl is unknown; did you mean security.protocol?")]
    [InlineData("# who\n\nSASL_MECHANISM=PLAIN", "line 3: SASL_MECHANISM is unknown; did you mean sasl.mechanism?")]
    [InlineData("security.protocol=TLS", "line 1: security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, found \"TLS\".")]
    [InlineData("ssl.truststore.location=/x", "line 1: ssl.truststore.location has no effect without security.protocol: SSL, SASL_SSL or SASL_PLAINTEXT.")]
    [InlineData("security.protocol=SSL\nssl.truststore.location=/no/such", "line 2: ssl.truststore.location cannot be used: Could not find a part of the path '/no/such'.")]
    [InlineData("security.protocol=SSL\nssl.endpoint.identification.algorithm=ldap",
        "line 2: ssl.endpoint.identification.algorithm must be https, or empty to disable host name verification.")]
    [InlineData("security.protocol=SSL\nssl.enabled.protocols=TLSv1.1",
        "line 2: ssl.enabled.protocols supports only TLSv1.3 and TLSv1.2, found \"TLSv1.1\".")]
    [InlineData("request.timeout.ms=soon", "line 1: request.timeout.ms must be a number of milliseconds, found \"soon\".")]
    [InlineData("security.protocol=SASL_SSL", "line 1: security.protocol needs sasl.mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI.")]
    [InlineData("security.protocol=SASL_SSL\nsasl.mechanism=DIGEST-MD5",
        "line 2: sasl.mechanism must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI, found \"DIGEST-MD5\".")]
    [InlineData("security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER", "line 2: sasl.mechanism needs sasl.oauthbearer.token.endpoint.url.")]
    [InlineData("security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=" + Plain, "line 3: sasl.jaas.config names org.apache.kafka.common.security.plain.PlainLoginModule, but SCRAM-SHA-256 needs org.apache.kafka.common.security.scram.ScramLoginModule.")]
    [InlineData("security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=a.B required password=\"hush\"", "line 3: sasl.jaas.config cannot be used: expected a semicolon at the end.")]
    [InlineData("security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=a.B required password=\"hush;",
        "line 3: sasl.jaas.config cannot be used: a quoted value has no closing quote.")]
    [InlineData(
        "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule "
        + "required username=a pasword=hush;",
        "line 3: sasl.jaas.config has the unknown option pasword; valid options are username, password.")]
    [InlineData("security.protocol=SASL_SSL\nsasl.jaas.config=" + Kerberos + " keyTab=a;", "line 2: sasl.jaas.config has keyTab, which needs useKeyTab=true.")]
    [InlineData("security.protocol=SASL_SSL\nsasl.kerberos.service.name=a\nsasl.jaas.config=" + Kerberos + " serviceName=b;",
        "line 2: sasl.kerberos.service.name does not match the serviceName in sasl.jaas.config.")]
    public void What_is_unknown_or_wrong_is_said_with_its_line(string text, string expected)
    {
        var file = certificates.Write("client.properties", text);

        var problem = Assert.Throws<CommandException>(() => Admin(file));

        Assert.Equal($"{file}, {expected}", problem.Message);
        Assert.Equal(ExitCode.Usage, problem.ExitCode);
    }

    private ClientOptions Read(params string[] lines) => Admin(certificates.Write("client.properties", string.Join('\n', lines)));

    private static ClientOptions Admin(string path)
    {
        var file = ClientPropertiesFile.Read(path);
        return new ClientSettings(file, file.Text("bootstrap.servers") ?? "a:1").Admin();
    }
}
