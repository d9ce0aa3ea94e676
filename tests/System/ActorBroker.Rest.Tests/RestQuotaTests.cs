using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Rest.Tests;

[Collection(nameof(RestClusters))]
public sealed class RestQuotaTests
{
    [Theory]
    [InlineData("producer_byte_rate", "Produce")]
    [InlineData("consumer_byte_rate", "Fetch")]
    public async Task The_callers_quota_throttles_its_requests(string quota, string api)
    {
        var metrics = $"127.0.0.1:{FreePorts.One()}";
        await using var kafka = await TestKafka.StartAsync(options =>
            options.User("admin", "a").User("bob", "b").Config("metrics.listener", metrics).Http = true);
        await kafka.Admin.Quotas.AlterAsync([QuotaSubject.User("bob")], [new(quota, 10_000)]);
        await kafka.Admin.CreateTopicsAsync([new NewTopic("t", 1)]);
        using var bob = RestClusters.ClientOf(kafka, "bob:b");
        using var scraper = new HttpClient();

        // The record alone exceeds the quota window, so the fetch may not return before the client is disposed.
        Assert.Equal(200, (await bob.PostAsync("topics/t/records", new string('x', 130_000))).Status);
        _ = bob.GetAsync("topics/t/partitions/0/records");

        await Eventually.Holds(async () => Regex.IsMatch(
            await scraper.GetStringAsync($"http://{metrics}/metrics"), $"throttletimems_sum{{[^}}]*\"{api}\\w*\"[^}}]*}} [1-9]"));
    }
}
