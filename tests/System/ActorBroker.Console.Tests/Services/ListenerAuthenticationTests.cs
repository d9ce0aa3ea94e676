using System.Buffers.Text;
using System.Net;
using System.Text;
using ActorBroker.Console.Tests.Hosting;

namespace ActorBroker.Console.Tests.Services;

/// <summary>HTTP accepts the credentials that the node's client listener accepts, and requires them if it does.</summary>
public sealed class ListenerAuthenticationTests
{
    [Fact]
    public async Task A_bearer_token_is_validated_and_names_the_principal()
    {
        await using var node = new ConfiguredNode(
            "SASL_PLAINTEXT", "sasl.enabled.mechanisms=OAUTHBEARER", "sasl.oauthbearer.allow-unsecured-tokens=true",
            "authorizer.type=standard", "super.users=User:admin");
        await node.InitializeAsync();
        using var client = node.Open();

        Assert.Equal(HttpStatusCode.OK, await StatusAsync("admin", 3600));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync("eve", 3600));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync("admin", -3600));

        async Task<HttpStatusCode> StatusAsync(string user, int validSeconds)
        {
            var expires = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + validSeconds;
            string[] parts = ["""{"alg":"none"}""", $$"""{"sub":"{{user}}","iat":{{expires - 7200}},"exp":{{expires}}}""", ""];
            var token = string.Join('.', parts.Select(static part => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(part))));
            client.Http.DefaultRequestHeaders.Authorization = new("Bearer", token);
            return (await client.SendAsync("GET", "/acls")).Status;
        }
    }

    [Theory]
    [InlineData("console.tls=true", HttpStatusCode.OK)]
    [InlineData("console.tls=false", HttpStatusCode.Unauthorized)]
    public async Task A_listener_that_requires_certificates_requires_them_over_http(string tls, HttpStatusCode status)
    {
        using var certificates = new TestCertificates();
        await using var node = new ConfiguredNode(
            "SSL", tls, $"tls.keystore.location={certificates.WriteKeyStore("node.pem", certificates.Issue("CN=localhost"))}",
            $"tls.truststore.location={certificates.RootFile}", "tls.client-auth=requested", "listener.name.ssl.ssl.client.auth=required");
        await node.InitializeAsync();
        var isEncrypted = status == HttpStatusCode.OK;
        using var carol = node.Open(tls: isEncrypted ? certificates.ClientOptions(certificates.Issue("CN=carol", isClient: true)) : null);
        using var anonymous = node.Open(tls: isEncrypted ? certificates.ClientOptions(null) : null);

        Assert.Equal(status, (await carol.SendAsync("GET", "/topics")).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await anonymous.SendAsync("GET", "/topics")).Status);
    }

    [Fact]
    public async Task The_console_works_when_the_advertised_address_is_unreachable()
    {
        await using var node = new ConfiguredNode("PLAINTEXT", $"advertised.listeners=PLAINTEXT://127.0.0.1:{FreePorts.One()}");
        await node.InitializeAsync();
        using var browser = node.Open();

        await browser.SendAsync("POST", "/topics", new { name = "orders" });
        await browser.SendAsync("POST", "/topics/orders/messages", new { value = "behind NAT" });

        Assert.Contains("behind NAT", $"{await browser.GetAsync("/topics/orders/messages")}");
    }

    private sealed class ConfiguredNode(string protocol, params string[] settings) : ServedNodes
    {
        protected override string Protocol => protocol;

        protected override string[] Settings => settings;
    }
}
