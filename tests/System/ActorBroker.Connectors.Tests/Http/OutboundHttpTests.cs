using System.Net;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Storage.Hdfs;
using ActorBroker.Connectors.Storage.S3;
using ActorBroker.Connectors.Storage.Writing;
using ActorBroker.Connectors.Tests.Storage;
using ActorBroker.Network.Outbound;

namespace ActorBroker.Connectors.Tests.Http;

/// <summary>Requests go only to this class's loopback servers. Other addresses are classified without connecting.</summary>
public sealed class OutboundHttpTests : IAsyncLifetime
{
    private const string Reason = "the test forbids it";

    private RecordingServer server = null!;

    public async Task InitializeAsync() => server = await RecordingServer.StartAsync();

    public async Task DisposeAsync() => await server.DisposeAsync();

    [Theory]
    [InlineData("169.254.169.254", true, true)]
    [InlineData("::ffff:169.254.170.2", true, true)]
    [InlineData("fd00:ec2::254", true, true)]
    [InlineData("169.254.1.2", true, false)]
    [InlineData("127.0.0.1", false, false)]
    public void Metadata_addresses_need_the_operators_permission(string text, bool isForbidden, bool isForbiddenForStores)
    {
        var address = IPAddress.Parse(text);
        var (strict, trusted) = (new PluginContext(), new PluginContext { AllowsAmbientCredentials = true });

        Assert.Equal(isForbidden, strict.CreateAddressGuard().Check(address) is not null);
        Assert.Equal(isForbiddenForStores, strict.CreateStoreHttp().Guard!.Check(address) is not null);
        Assert.Null(trusted.CreateAddressGuard().Check(address));
        Assert.Null(trusted.CreateStoreHttp().Guard!.Check(address));
    }

    [Fact]
    public void A_plugins_handler_is_guarded()
    {
        using var handler = Assert.IsType<SocketsHttpHandler>(new PluginContext().CreateHttpHandler(proxy: new WebProxy(server.Url)));

        var guard = Assert.IsType<AddressGuard>(handler.ConnectCallback!.Target);
        Assert.Contains("cloud credentials", guard.Check(IPAddress.Parse("169.254.169.254")));
        Assert.True(handler.Proxy!.IsBypassed(new Uri("http://[fd00:ec2::254]/")));
    }

    [Fact]
    public async Task A_plugins_client_follows_no_redirect_and_returns_no_cookie()
    {
        server.Then(302, header: $"Location: {server.Url}/elsewhere").Then(200, header: "Set-Cookie: session=1");
        using var client = new PluginContext().CreateHttpClient();

        using var redirected = await client.GetAsync(new Uri(server.Url));
        await client.GetStringAsync(new Uri(server.Url));
        await client.GetStringAsync(new Uri(server.Url));

        Assert.Equal(HttpStatusCode.Found, redirected.StatusCode);
        Assert.Equal(["/", "/", "/"], server.Requests.Select(static request => request.Target));
        Assert.DoesNotContain("Cookie", server.Requests[^1].Headers.Keys);
    }

    [Fact]
    public async Task A_proxy_relays_only_requests_for_permitted_addresses()
    {
        var outbound = Forbidding("127.0.0.2/32") with { Proxy = new WebProxy(server.Url) };
        using var client = outbound.CreateClient(Eventually.Deadline);
        var port = new Uri(server.Url).Port;

        await client.GetStringAsync(new Uri($"http://127.0.0.3:{port}/permitted"));
        var error = await Assert.ThrowsAsync<HttpRequestException>(() => client.GetStringAsync(new Uri($"http://127.0.0.2:{port}/")));

        Assert.IsType<UnauthorizedAccessException>(error.InnerException);
        Assert.Equal($"http://127.0.0.3:{port}/permitted", Assert.Single(server.Requests).Target);
    }

    [Fact]
    public async Task WebHdfs_does_not_follow_a_redirect_to_a_forbidden_data_node()
    {
        server.Then(307, header: $"Location: http://127.0.0.2:{new Uri(server.Url).Port}/data");
        var options = new HdfsSinkOptions { Urls = [server.Url], FlushSize = 1 };
        using var hdfs = new WebHdfsClient([new Uri(server.Url)], options, Forbidding("127.0.0.2/32"));

        var error = await Assert.ThrowsAsync<HttpRequestException>(() => hdfs.TransferAsync(HttpMethod.Get, "a", "OPEN", default, default));

        Assert.Contains(Reason, error.Message);
    }

    [Fact]
    public async Task S3_fails_permanently_on_a_forbidden_endpoint()
    {
        using var store = S3(Forbidding("127.0.0.0/8"));

        var error = await Assert.ThrowsAsync<IOException>(() => store.ReadManifestAsync("m", default));

        Assert.Contains(Reason, error.Message);
        Assert.Empty(server.Requests);
    }

    [Fact]
    public async Task S3_sends_every_request_through_its_configured_proxy()
    {
        await using var proxy = await RecordingServer.StartAsync();
        proxy.Then(200, "first").Then(200, "second");
        using var store = S3(new(), proxy.Url);

        Assert.Equal("first"u8.ToArray(), await store.ReadManifestAsync("m", default));
        Assert.Equal("second"u8.ToArray(), await store.ReadManifestAsync("m", default));

        Assert.All(proxy.Requests, request => Assert.StartsWith($"{server.Url}/bucket/", request.Target));
        Assert.Empty(server.Requests);
    }

    private static OutboundHttp Forbidding(string range) => new() { Guard = new AddressGuard().Add([range], Reason) };

    private IStagingStore S3(OutboundHttp outbound, string proxyUrl = "")
    {
        var connector = PluginHarness.Create<S3SinkConnector>(SinkGroup.Settings(
            $"store.url={server.Url}", $"s3.proxy.url={proxyUrl}", "s3.bucket.name=bucket", "aws.access.key.id=id",
            "aws.secret.access.key=secret", "flush.size=1", SinkGroup.JsonFormat));
        return connector.CreateStore(connector.CreateLayout(), outbound);
    }
}
