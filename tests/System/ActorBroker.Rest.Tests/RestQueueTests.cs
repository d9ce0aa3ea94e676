using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Rest.Tests;

[Collection(nameof(RestClusters))]
public sealed class RestQueueTests(RestClusters clusters)
{
    private const string Receive = "receive?timeout=60000";

    private readonly RestClient rest = clusters.Rest;

    [Fact]
    public async Task Workers_on_all_nodes_get_different_records_and_any_node_acknowledges_them()
    {
        var topic = await clusters.TopicAsync(3, records: 3);
        var queue = $"topics/{topic}/queues/{topic}/";

        var first = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => rest.PostAsync(queue + Receive)));
        var second = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => rest.PostAsync(queue + Receive)));
        var records = first.Concat(second).Select(static reply => Assert.Single(reply.Records)).ToArray();

        Assert.Equal(9, records.DistinctBy(static record => $"{record["partition"]}:{record["offset"]}").Count());
        Assert.Equal("""{"succeeded":9,"failures":[]}""", (await rest.SettleAsync(queue + "acknowledge", records)).Text);
        (await rest.SettleAsync(queue + "acknowledge", records)).AssertError(409, "\"succeeded\":0");
        Assert.Empty((await rest.PostAsync(queue + "receive?timeout=0")).Records);
    }

    [Fact]
    public async Task A_released_record_returns_and_a_rejected_record_does_not()
    {
        var queue = $"topics/{await clusters.TopicAsync(records: 2, name: "shared")}/queues/jobs/";
        using var alice = RestClusters.ClientOf(clusters.Secured, "alice:secret");
        var records = (await rest.PostAsync(queue + Receive + "&max_records=5")).Records;

        (await alice.SettleAsync(queue + "acknowledge", records)).AssertError(409);
        Assert.Equal(200, (await rest.SettleAsync(queue + "renew", records)).Status);
        Assert.Equal(200, (await rest.SettleAsync(queue + "reject", records[0])).Status);
        Assert.Equal(200, (await rest.SettleAsync(queue + "release", records[1])).Status);

        var again = Assert.Single((await rest.PostAsync(queue + Receive + "&max_records=5")).Records);
        Assert.Equal((1, 2), ((int)again["offset"]!, (int)again["delivery_count"]!));
        (await rest.SettleAsync(queue + "acknowledge", records[1])).AssertError(409);
    }

    [Fact]
    public async Task A_receipt_becomes_invalid_when_the_partition_leader_dies()
    {
        await using var kafka = await TestKafka.StartAsync(static options => (options.Brokers, options.Http) = (3, true));
        var replicas = new Dictionary<int, IReadOnlyList<int>> { [0] = [3, 1, 2] };
        await kafka.Admin.CreateTopicsAsync([new NewTopic("t") { ReplicaAssignments = replicas }]);
        using var client = new RestClient([kafka.Nodes[0].HttpAddress]);
        await client.PostAsync("topics/t/records", "job");
        var record = Assert.Single((await client.PostAsync("topics/t/queues/q/" + Receive)).Records);

        await kafka.Nodes[2].KillAsync();

        await Eventually.Holds(async () => (await client.SettleAsync("topics/t/queues/q/acknowledge", record)).Status == 409);
    }

    [Fact]
    public async Task An_explicit_reset_policy_decides_where_a_queue_starts()
    {
        var topic = await clusters.TopicAsync();
        await clusters.Secured.Admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, topic)] = [new("share.auto.offset.reset", ConfigOperation.Set, "by_duration:PT1H")],
        });
        await clusters.SyncAsync();
        await rest.PostAsync($"topics/{topic}/records", "old", "Kafka-Timestamp: 2020-01-01");
        await rest.PostAsync($"topics/{topic}/records", "new");

        Assert.Equal(["new"], (await rest.PostAsync($"topics/{topic}/queues/{topic}/{Receive}")).Values);
    }
}
