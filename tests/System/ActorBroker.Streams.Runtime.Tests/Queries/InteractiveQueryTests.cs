using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using static ActorBroker.Streams.Runtime.Tests.QueryCluster;

namespace ActorBroker.Streams.Runtime.Tests;

public sealed class InteractiveQueryTests(QueryCluster cluster) : IClassFixture<QueryCluster>
{
    /// <summary>Gets an instance that does not run partition 0 of the counts.</summary>
    private int Other => cluster.Instances.FindIndex(instance => !instance.FindState("counts", 0)!.IsCurrent);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Each_instance_finds_every_key(int index)
    {
        var instance = cluster.Instances[index];
        var (counts, versions) = (instance.Store<string, long>("counts"), instance.Store<string, string>("versions"));
        foreach (var word in Words)
        {
            Assert.Equal(3, (await counts.GetAsync(word))?.Value);
            Assert.Equal(word, (string?)(await GetAsync(index, $"counts?key={Uri.EscapeDataString(word)}"))["entries"]![0]!["key"]);
        }

        var version = (await versions.GetAsOfAsync("a", DateTimeOffset.FromUnixTimeMilliseconds(StartMs + 8999)))!;
        Assert.Equal(("v1000", StartMs + 1000, StartMs + 9000), (version.Value, version.StartMs, version.EndMs));
        Assert.Equal(StartMs + 9000, (await instance.Store<string, long>("windows").GetAsync("a"))?.StartMs);
        Assert.Null(await counts.GetAsync("missing"));
        Assert.Equal(
            Enumerable.Range(0, 2400),
            await instance.Store<int, Product>("products").QueryAsync().Select(entry => (2 * entry.Key) + entry.Partition).ToListAsync());
    }

    [Theory]
    [InlineData("counts?from=abc&to=c", "abc=3 b=3 c=3")]
    [InlineData("counts?from=f&descending=true", "h=3 g=3 f=3")]
    [InlineData("counts?to=a", "=3 a=3")]
    [InlineData("counts?prefix=ab", "ab=3 abc=3")]
    [InlineData("counts?from=c&to=a", "")]
    [InlineData("windows?key=a&fromTime={0}", "a=1 a=1")]
    [InlineData("windows?prefix=ab&fromTime={1:O}&toTime={0}", "ab=1 abc=1")]
    [InlineData("sessions?key=a&descending=true", "a=1 a=2")]
    [InlineData("sessions?key=a&fromTime={0}&toTime={0}", "a=2")]
    [InlineData("versions?from=g", "g=v9000 h=v9000")]
    [InlineData("versions?key=a&asOf={0}", "a=v1000")]
    [InlineData("versions?key=a&fromTime=2020-01-01", "a=v0 a=v1000 a=v9000")]
    [InlineData("settings?key=mode", "mode=fast")]
    [InlineData("products?key=7", "7={name:tea}")]
    [InlineData("products?key=7&allPartitions=true", "7={name:tea} 7={name:tea}")]
    [InlineData("products?to=0&descending=true", "0={name:tea} 0={name:tea}")]
    public async Task Pages_from_alternating_instances_add_up_to_the_result(string format, string expected)
    {
        var path = string.Format(null, format, StartMs + 1000, DateTimeOffset.FromUnixTimeMilliseconds(StartMs + 1000));
        var entries = new List<string>();
        for (var after = ""; after is not null && entries.Count < 10;)
        {
            var page = await GetAsync(entries.Count % 2, $"{path}&limit=1{after}");
            entries.AddRange(page["entries"]!.AsArray().Select(entry => $"{entry!["key"]}={entry["value"]!.ToJsonString()}"));
            after = page["next"] is { } next ? $"&after={next}" : null;
        }

        Assert.Equal(expected, string.Join(' ', entries).Replace("\"", ""));
    }

    [Theory]
    [InlineData("count", 404, "counts, products")]
    [InlineData("../public/counts", 404, "queried: sessions.")]
    [InlineData("counts?kye=a", 400, "no parameter 'kye'")]
    [InlineData("counts?key=a&key=b", 400, "only once")]
    [InlineData("counts?limit=0", 400, "from 1 to 10000")]
    [InlineData("counts?after=1.!", 400, "previous response")]
    [InlineData("counts?descending=yes", 400, "true or false")]
    [InlineData("counts?fromTime=0", 400, "no windows")]
    [InlineData("windows?asOf=0", 400, "not versioned")]
    [InlineData("windows?fromTime=yesterday", 400, "ISO 8601")]
    [InlineData("windows?fromTime=2&toTime=1", 400, "ends before")]
    [InlineData("versions?asOf=2&toTime=1", 400, "not both")]
    [InlineData("products?key=tea", 400, "Int32")]
    public async Task A_bad_query_is_explained(string path, int status, string detail) =>
        Assert.Contains(detail, (string?)(await GetAsync(0, path, status))["detail"]);

    [Theory]
    [InlineData("")]
    [InlineData("""{"partition":0,"keys":{}}""")]
    [InlineData("""{"partition":0,"limit":-1}""")]
    public async Task A_malformed_forwarded_query_is_rejected(string body)
    {
        using var content = new StringContent(body);
        using var response = await cluster.Http.PostAsync(cluster.Address(0, "counts/local"), content);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [Fact]
    public async Task The_list_shows_where_partitions_are()
    {
        var store = (await GetAsync(0, ""))["stores"]![0]!;

        Assert.Equal("counts keyValue", $"{store["name"]} {store["kind"]}");
        Assert.Equal(cluster.Address(1 - Other, "").Authority, (string?)store["partitions"]![0]!["active"]);
        Assert.Equal(cluster.Address(Other, "").Authority, (string?)store["partitions"]![0]!["standbys"]![0]);
    }

    [Theory]
    [InlineData(0, "OwnerUnavailable", "Endpoint")]
    [InlineData(401, "OwnerUnavailable", "credentials")]
    [InlineData(503, "Rebalancing", "Try again")]
    public async Task A_standby_replaces_a_failed_owner_only_on_request(int status, string reason, string advice)
    {
        cluster.PeerFault = status == 0 ? context => context.Abort() : context => context.Response.StatusCode = status;
        try
        {
            var problem = await GetAsync(Other, "counts", 503);
            var stale = await cluster.Instances[Other].Store<string, long>("counts").QueryAsync(new() { AllowStale = true }).ToListAsync();

            Assert.Equal(reason, (string?)problem["reason"]);
            Assert.Contains(advice, (string?)problem["detail"]);
            Assert.Equal(Words, stale.Select(entry => entry.Key));
            Assert.True(stale.First(entry => entry.Partition == 0).IsStale);
        }
        finally
        {
            cluster.PeerFault = null;
        }
    }

    [Fact]
    public async Task Without_forwarding_the_error_names_the_owner()
    {
        var instance = cluster.Instances[Other];
        (var remote, instance.RemoteQuery) = (instance.RemoteQuery, null);
        var error = await Record.ExceptionAsync(async () => await instance.Store<string, long>("counts").QueryAsync().ToListAsync());
        instance.RemoteQuery = remote;

        var moved = Assert.IsType<StoreQueryException>(error);
        Assert.Equal((StoreQueryFailure.Moved, cluster.Instances[1 - Other].Options.Endpoint), (moved.Reason, moved.Owner));
    }

    [Fact]
    public async Task Wrong_types_and_an_instance_that_is_not_running_are_reported()
    {
        await using var idle = new StreamsApplication(Topology(), cluster.Instances[0].Options);
        var error = await Assert.ThrowsAsync<StoreQueryException>(() => idle.Store<string, long>("counts").GetAsync("a"));

        Assert.Equal(StoreQueryFailure.NotRunning, error.Reason);
        Assert.Contains("Int64", Assert.Throws<ArgumentException>(() => idle.Store<string, int>("counts")).Message);
    }

    private async Task<JsonNode> GetAsync(int instance, string path, int status = 200)
    {
        using var response = await cluster.Http.GetAsync(cluster.Address(instance, path));
        Assert.True(status == (int)response.StatusCode, $"{response.StatusCode}: {await response.Content.ReadAsStringAsync()}");
        return (await response.Content.ReadFromJsonAsync<JsonNode>())!;
    }
}
