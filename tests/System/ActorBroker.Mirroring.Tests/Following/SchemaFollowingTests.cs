using System.Net.Http.Json;
using System.Text.Json;
using ActorBroker.Testing;

namespace ActorBroker.Mirroring.Tests.Following;

public sealed class SchemaFollowingTests
{
    [Fact]
    public async Task The_registry_keeps_the_ids_of_the_source_and_is_read_only_until_the_switch()
    {
        await using var clusters = await LinkedClusters.StartAsync(source => source.Http = true, target => target.Http = true);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await RegisterAsync(clusters.Source, "int");
        await clusters.LinkAsync("orders");
        await RegisterAsync(clusters.Source, "string");
        await clusters.CaughtUpAsync("_schemas");

        Assert.Equal(2, (await RegisterAsync(clusters.Target, "string")).GetProperty("id").GetInt32());
        var rejection = await RegisterAsync(clusters.Target, "long");
        Assert.Equal(42205, rejection.GetProperty("error_code").GetInt32());
        Assert.Contains("cluster link east", rejection.GetProperty("message").GetString(), StringComparison.Ordinal);

        await clusters.PromoteTopicsAsync();

        Assert.Equal(3, (await RegisterAsync(clusters.Target, "long")).GetProperty("id").GetInt32());

        async Task<JsonElement> RegisterAsync(TestKafka cluster, string type)
        {
            var address = new Uri($"{cluster.SchemaRegistryUrl}/subjects/{type}-value/versions");
            using var response = await http.PostAsJsonAsync(address, new { schema = $"\"{type}\"" });
            return await response.Content.ReadFromJsonAsync<JsonElement>();
        }
    }
}
