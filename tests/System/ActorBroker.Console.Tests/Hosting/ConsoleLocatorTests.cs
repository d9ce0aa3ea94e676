using ActorBroker.Cli.Services;
using ActorBroker.Client;

namespace ActorBroker.Console.Tests.Hosting;

public sealed class ConsoleLocatorTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_command_detects_the_consoles_tls_whatever_it_trusts(bool hasTls)
    {
        using var certificates = new TestCertificates();
        using var others = new TestCertificates();
        await using var node = new KeyedNode(certificates.WriteKeyStore("node.pem", certificates.Issue("CN=localhost")), hasTls);
        await node.InitializeAsync();
        using var browser = node.Open();

        foreach (var root in (string[])[certificates.RootFile, others.RootFile])
        {
            // The node does not listen on the first host.
            var tls = new ClientTls { TrustStore = CertificateStore.FromFile(root) };
            var port = browser.Http.BaseAddress!.Port;
            Assert.Equal(hasTls, await ConsoleLocator.UsesTlsAsync(["127.0.0.2", "localhost"], port, tls, CancellationToken.None));
        }
    }

    [Fact]
    public async Task A_client_without_tls_uses_http() => Assert.Equal(
        ["http://localhost:8080", "http://[::1]:8080"],
        await ConsoleLocator.FindAsync(new() { BootstrapServers = "localhost:1,localhost:2,[::1]:1" }, CancellationToken.None));

    private sealed class KeyedNode(string keys, bool hasTls) : ServedNodes
    {
        protected override string[] Settings => [hasTls ? "console.tls=true" : "console.tls=false", $"tls.keystore.location={keys}"];
    }
}
