using System.Net;
using System.Net.Security;

namespace ActorBroker.Console.Tests.Hosting;

/// <summary>A node whose console is encrypted, and takes certificates.</summary>
public sealed class EncryptedNode : ServedNodes
{
    private readonly TestCertificates certificates;
    private readonly string keys;

    public EncryptedNode()
    {
        certificates = new TestCertificates();
        keys = certificates.WriteKeyStore("node.pem", certificates.Issue("CN=localhost"));
    }

    protected override string Protocol => "SASL_PLAINTEXT";

    protected override string[] Settings =>
    [
        "console.tls=true", $"tls.keystore.location={keys}", $"tls.truststore.location={certificates.RootFile}", "tls.client-auth=requested", "delegation.token.secret.key=key",
        "sasl.enabled.mechanisms=SCRAM-SHA-256", "authorizer.type=standard", "super.users=User:CN=carol",
    ];

    /// <param name="name">Of the browser's certificate; null for none.</param>
    public SslClientAuthenticationOptions As(string? name) => certificates.ClientOptions(name is null ? null : certificates.Issue(name, isClient: true));
}

public sealed class CertificateTests(EncryptedNode node) : IClassFixture<EncryptedNode>
{
    [Fact]
    public async Task Who_shows_a_certificate_is_logged_in_as_its_user()
    {
        using var carol = node.Open(tls: node.As("CN=carol"));

        Assert.Equal("User:CN=carol", (await carol.GetAsync("/session")).GetProperty("principal").GetString());

        Assert.Equal(HttpStatusCode.OK, (await carol.SendAsync("PUT", "/users/dave", new { password = "x" })).Status);
    }

    [Fact]
    public async Task Who_shows_none_has_to_log_in()
    {
        using var somebody = node.Open(tls: node.As(null));

        Assert.Contains((await somebody.GetAsync("/session")).GetProperty("mayLogIn").EnumerateArray(), static way => way.GetString() == "certificate");
        Assert.Equal(HttpStatusCode.Unauthorized, (await somebody.SendAsync("GET", "/overview")).Status);
    }
}
