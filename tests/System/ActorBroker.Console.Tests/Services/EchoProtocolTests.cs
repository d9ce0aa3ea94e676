using System.Buffers.Text;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Model.Options;
using ActorBroker.Services;
using ActorBroker.Testing;

namespace ActorBroker.Console.Tests.Services;

/// <summary>A wire protocol gets TLS, authentication and limits from one class and one entry.</summary>
public sealed class EchoProtocolTests : IDisposable
{
    private const int LoginTimeoutMs = 600_000;

    private readonly TestCertificates certificates = new();
    private readonly HostPort plain = new("127.0.0.1", FreePorts.One());
    private readonly HostPort encrypted = new("127.0.0.1", FreePorts.One());
    private int starts;

    public void Dispose() => certificates.Dispose();

    [Fact]
    public async Task A_client_acts_as_the_principal_of_its_password_or_certificate()
    {
        await using var kafka = await StartAsync(static options => options.User("admin", "a").User("eve", "e").Topic("open").Topic("closed")
            .Acl(new(new(AclResourceType.Topic, "open"), "User:eve", AclOperation.Describe)));
        using var wrong = await ConnectAsync(encrypted);
        using var anonymous = await ConnectAsync(plain);
        Assert.Equal("SASL_AUTHENTICATION_FAILED", await wrong.CallAsync("eve a"));
        Assert.Equal("LOGIN_REQUIRED", await anonymous.CallAsync(""));
        Assert.Null(await wrong.ReadAsync());
        Assert.Equal(0, starts);

        using var eve = await ConnectAsync(encrypted);
        using var carol = await ConnectAsync(encrypted, certificates.Issue("CN=carol", isClient: true));
        Assert.Equal("User:eve", await eve.CallAsync("eve e"));
        Assert.Equal("hello", await eve.CallAsync("hello"));
        Assert.Equal("open", await eve.CallAsync("topics"));
        Assert.Equal("CLUSTER_AUTHORIZATION_FAILED", await eve.CallAsync("administer"));
        Assert.Equal("User:CN=carol", await carol.CallAsync(""));
        Assert.Equal(1, starts);
    }

    [Fact]
    public async Task Failed_logins_count_across_protocols()
    {
        await using var kafka = await StartAsync(static options => options.User("admin", "a").Config("http.max-failed-logins", "1"));
        using var script = new ScriptClient(kafka.Nodes[0].HttpAddress, "admin:first");
        using var client = await ConnectAsync(plain);

        Assert.StartsWith("401 ", await script.CallAsync("GET", "/registry/subjects"));
        Assert.Equal("TOO_MANY_LOGINS", await client.CallAsync("admin second"));
    }

    [Fact]
    public async Task Other_users_failures_do_not_reject_a_correct_password()
    {
        await using var kafka = await StartAsync(static options => options.User("admin", "a").Config("http.max-failed-logins", "1"));
        await Task.WhenAll(Enumerable.Range(0, 25).Select(async number =>
        {
            using var retired = await ConnectAsync(plain);
            Assert.Equal("SASL_AUTHENTICATION_FAILED", await retired.CallAsync($"device-{number} old"));
        }));
        using var client = await ConnectAsync(plain);

        Assert.Equal("User:admin", await client.CallAsync("admin a"));
    }

    [Fact]
    public async Task The_connection_limit_covers_all_ports_and_frees_its_places()
    {
        await using var kafka = await StartAsync(static _ => { }, maxConnections: 2);
        using var first = await ConnectAsync(plain);
        Assert.Equal(Caller.Anonymous, await first.CallAsync("guest guest"));
        using var second = await ConnectAsync(encrypted);
        Assert.Equal(Caller.Anonymous, await second.CallAsync(""));
        using var third = await ConnectAsync(encrypted);
        Assert.Equal("TOO_MANY_CONNECTIONS", await third.CallAsync(""));

        Assert.Null(await first.CallAsync("crash"));

        Assert.Equal("unaffected", await second.CallAsync("unaffected"));
        await Eventually.Holds(async () =>
        {
            using var next = await ConnectAsync(plain);
            return await next.CallAsync("") == Caller.Anonymous;
        });
        Assert.Equal(1, starts);
    }

    [Fact]
    public async Task A_connection_ends_with_its_login_timeout_its_token_or_its_node()
    {
        await using var kafka = await StartAsync(static options => options.User("admin", "a").Sasl =
            new() { EnabledMechanisms = ["PLAIN", "OAUTHBEARER"], OAuthBearer = new() { AllowsUnsecured = true } });
        var now = kafka.Now.ToUnixTimeSeconds();
        string[] token = ["""{"alg":"none"}""", $$"""{"sub":"tom","iat":{{now - 60}},"exp":{{now + 86_400}}}""", ""];
        using var silent = await ConnectAsync(plain);
        using var tom = await ConnectAsync(plain);
        using var admin = await ConnectAsync(plain);
        Assert.Equal("User:tom", await tom.CallAsync(string.Join('.', token.Select(Encode))));
        Assert.Equal("User:admin", await admin.CallAsync("admin a"));

        var closing = silent.ReadAsync();
        await Eventually.Holds(async () =>
        {
            kafka.Advance(TimeSpan.FromMilliseconds(LoginTimeoutMs)); // The node may accept the connection after the first jump.
            return await Task.WhenAny(closing, Task.Delay(1000)) == closing;
        });
        Assert.Null(await closing);
        Assert.Equal("still open", await tom.CallAsync("still open"));

        kafka.Advance(TimeSpan.FromDays(1));
        Assert.Null(await tom.ReadAsync());
        Assert.Equal("still open", await admin.CallAsync("still open"));

        await kafka.Nodes[0].KillAsync();
        Assert.Null(await admin.ReadAsync());

        static string Encode(string part) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(part));
    }

    private Task<TestKafka> StartAsync(Action<TestKafkaOptions> configure, int maxConnections = 100)
    {
        var tls = new TlsOptions
        {
            KeyStore = new() { Location = certificates.WriteKeyStore("node.pem", certificates.Issue("CN=localhost")) },
            TrustStore = new() { Location = certificates.RootFile },
            ClientAuthentication = ClientAuthentication.Requested,
        };
        var protocol = new ServiceProtocol([(plain, null), (encrypted, tls)], maxConnections) { LoginTimeoutMs = LoginTimeoutMs };
        return SampleService.StartClusterAsync(configure, EchoService.Entry(protocol, () => Interlocked.Increment(ref starts)));
    }

    private async Task<LineClient> ConnectAsync(HostPort port, X509Certificate2? certificate = null)
    {
        var stream = await ScriptClient.ConnectAsync(new Uri($"tcp://{port}"));
        if (port == plain)
        {
            return new LineClient(stream);
        }

        var tls = new SslStream(stream);
        await tls.AuthenticateAsClientAsync(certificates.ClientOptions(certificate));
        return new LineClient(tls);
    }

    private sealed class LineClient(Stream stream) : StreamReader(stream)
    {
        public Task<string?> ReadAsync() => ReadLineAsync().WaitAsync(Eventually.Deadline);

        public async Task<string?> CallAsync(string line)
        {
            await BaseStream.WriteAsync(Encoding.UTF8.GetBytes(line + "\n"));
            return await ReadAsync();
        }
    }
}
