using System.Text.Json;
using ActorBroker.Testing;

namespace ActorBroker.Console.Tests.Services;

[Collection(nameof(SecuredCluster))]
public sealed class ClusterLinkEndpointTests(SecuredCluster cluster)
{
    private const string Link = "/api/v1/links/east";

    [Fact]
    public async Task A_link_uses_pasted_credentials_and_never_returns_them()
    {
        await using var source = await TestKafka.StartAsync(static options =>
            options.User("mirror", "hunter2").Topic("a.b", 1).Topic("a-b", 1));
        await using var target = await SampleService.StartClusterAsync(static options => options.User("admin", "a"));
        using var client = new ScriptClient(target.Nodes[0].HttpAddress, "admin:a");
        var properties = $"""
            bootstrap.servers={source.BootstrapServers}
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=SCRAM-SHA-256
            sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
                username="mirror" password="hunter2";
            """;

        var created = await client.CallAsync("POST", Link, JsonSerializer.Serialize(new { settings = new { topics = "a.*" }, properties }));

        Assert.True(created.StartsWith("200 "), created);
        await Eventually.Holds(async () =>
            await client.GetStringAsync("/api/v1/mirrors") is var all && all.Contains("a.b") && all.Contains("a-b"));
        var described = await client.GetStringAsync(Link);
        Assert.Contains("\"sasl.jaas.config\":null", described);
        Assert.DoesNotContain("hunter2", created + described + await client.GetStringAsync("/api/v1/links"));
        Assert.Matches("\"link\",\"name\":\"east\".*\"Writes\".*\"a-b\"", await client.GetStringAsync("/api/v1/inventory"));

        // A topic is a name, not a pattern.
        Assert.Contains("\"topics\":[\"a.b\"]", await client.CallAsync("POST", $"{Link}/failover?dryRun", """{"topic":"a.b"}"""));

        Assert.StartsWith("200 ", await client.CallAsync("POST", $"{Link}/pause", "{}"));
        Assert.Contains("of link east are paused", await client.GetStringAsync("/api/v1/overview"));
    }

    [Theory]
    [InlineData("failover", """{"topics":"orders"}""", "400 ")]
    [InlineData("failover", """{"dryRun":true}""", "400 ")]
    [InlineData("resume", """{"resolution":"skip"}""", "400 ")]
    [InlineData("pause", "{}", "404 ")]
    public async Task An_invalid_request_is_rejected(string verb, string body, string status)
    {
        using var client = new ScriptClient(cluster.Address, "admin:a");

        Assert.StartsWith(status, await client.CallAsync("POST", $"{Link}/{verb}", body));
    }

    [Fact]
    public async Task A_console_with_masks_does_not_configure_links()
    {
        await using var masked = await SampleService.StartClusterAsync(static options =>
            options.User("admin", "a").Config("console.masking", "[\"payments:value.card\"]"));
        using var client = new ScriptClient(masked.Nodes[0].HttpAddress, "admin:a");

        Assert.StartsWith("403 {\"error\":\"MASKED\"", await client.CallAsync("POST", Link, "{}"));
        Assert.StartsWith("403 {\"error\":\"MASKED\"", await client.CallAsync("PATCH", Link, "{}"));
    }
}
