using System.Net;
using System.Text;
using ActorBroker.Console.Tests.Hosting;

namespace ActorBroker.Console.Tests.Services;

[Collection(nameof(SecuredCluster))]
public sealed class Http2Tests(SecuredCluster cluster)
{
    [Fact]
    public async Task Concurrent_requests_on_one_connection_keep_their_own_principals()
    {
        using var client = new ScriptClient(cluster.Address);

        await Task.WhenAll(Enumerable.Range(0, 40).Select(async index =>
        {
            var user = index % 2 == 0 ? "admin" : "eve";
            using var request = Get("/sample/caller");
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{user[0]}")));
            using var response = await client.SendAsync(request);
            Assert.Equal($"User:{user} 127.0.0.1", await response.Content.ReadAsStringAsync());
        }));
    }

    [Fact]
    public async Task Open_requests_are_limited_like_connections()
    {
        await using var kafka = await SampleService.StartClusterAsync(static options => options.Config("http.max-connections", "1"));
        using var client = new ScriptClient(kafka.Nodes[0].HttpAddress);

        using (await client.SendAsync(Get("/sample/nodes/1/stream"), HttpCompletionOption.ResponseHeadersRead))
        {
            using var rejected = await client.SendAsync(Get("/sample/caller"));
            Assert.Contains("http.max-connections", await rejected.Content.ReadAsStringAsync());
        }

        await Eventually.Holds(async () => (await client.SendAsync(Get("/sample/caller"))).IsSuccessStatusCode);
    }

    [Fact]
    public async Task A_tls_port_negotiates_http2_only_if_the_client_requires_it()
    {
        using var certificates = new TestCertificates();
        var keys = certificates.WriteKeyStore("node.pem", certificates.Issue("CN=localhost"));
        await using var node = new EncryptedNode(keys);
        await node.InitializeAsync();
        using var strict = node.Open(tls: certificates.ClientOptions(null));
        using var flexible = node.Open(tls: certificates.ClientOptions(null));
        flexible.Http.DefaultRequestVersion = HttpVersion.Version20;

        Assert.Equal(HttpVersion.Version20, (await strict.Http.SendAsync(Get("/api/v1/topics"))).EnsureSuccessStatusCode().Version);
        Assert.Equal(HttpVersion.Version11, (await flexible.Http.GetAsync("/api/v1/topics")).EnsureSuccessStatusCode().Version);
    }

    private static HttpRequestMessage Get(string path) =>
        new(HttpMethod.Get, path) { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

    private sealed class EncryptedNode(string keys) : ServedNodes
    {
        protected override string[] Settings => ["console.tls=true", $"tls.keystore.location={keys}"];
    }
}
