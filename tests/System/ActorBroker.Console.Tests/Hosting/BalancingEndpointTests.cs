using System.Net;
using System.Text.Json;

namespace ActorBroker.Console.Tests.Hosting;

public sealed class BalancingEndpointTests(MovingTests.Cluster nodes) : IClassFixture<MovingTests.Cluster>, IDisposable
{
    private readonly Browser browser = nodes.Open();

    [Theory]
    [InlineData("""{"operation":"shuffle"}""", "'operation' must be")]
    [InlineData("""{"operation":"decommission"}""", "'brokers' is required")]
    [InlineData("""{"operation":"rebalance","brokers":[1]}""", "'brokers' does not apply")]
    [InlineData("""{"operation":"replication-factor","topic":"t","replicationFactor":0}""", "at least 1")]
    public async Task An_invalid_request_names_the_field(string body, string message) =>
        Assert.Contains(message, $"{(await SendAsync("POST", JsonElement.Parse(body), HttpStatusCode.BadRequest)).GetProperty("message")}");

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_node_that_serves_the_console_goes_through_maintenance_and_is_decommissioned()
    {
        await browser.SendAsync("POST", "/topics", new { name = "orders", partitions = 6, replicationFactor = 3 });
        var maintenance = new { operation = "maintenance", brokers = new[] { 1 } };
        var decommission = maintenance with { operation = "decommission" };
        await Eventually.Holds(async () => (await PartitionsAsync()).All(static one => one.GetProperty("isr").GetArrayLength() == 3));

        await RunAsync(maintenance);
        await Eventually.Holds(async () => $"{(await browser.GetAsync("/balancing")).GetProperty("maintenance")}" == "[1]");
        await Eventually.Holds(async () => (await PartitionsAsync()).All(static one => one.GetProperty("leader").GetInt32() != 1));
        await SendAsync("DELETE", maintenance);

        Assert.Contains("replication factor", $"{await SendAsync("POST", decommission, HttpStatusCode.Conflict)}");
        await RunAsync(new { operation = "replication-factor", topic = "orders", replicationFactor = 2 });
        await RunAsync(new { operation = "replication-factor", topic = "__audit", replicationFactor = 2 });
        await RunAsync(decommission);

        await Eventually.Holds(async () =>
            (await PartitionsAsync()).All(static one => $"{one.GetProperty("replicas")}" is "[2,3]" or "[3,2]"));
    }

    public void Dispose() => browser.Dispose();

    private async Task<JsonElement[]> PartitionsAsync() =>
        [.. (await browser.GetAsync("/topics/orders")).GetProperty("partitions").EnumerateArray()];

    private async Task RunAsync(object request)
    {
        var job = await SendAsync("POST", request);
        await Eventually.Holds(async () =>
        {
            job = (await browser.GetAsync("/balancing")).GetProperty("job");
            return !job.GetProperty("state").ValueEquals("running");
        });
        Assert.True(job.GetProperty("state").ValueEquals("completed"), $"{job}");
    }

    private async Task<JsonElement> SendAsync(string method, object request, HttpStatusCode expected = HttpStatusCode.OK)
    {
        var (status, body) = await browser.SendAsync(method, "/balancing", request);
        Assert.True(status == expected, $"{status}: {body}");
        return body;
    }
}
