using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Tests.Network;

namespace ActorBroker.Server.Tests.Cluster;

/// <summary>A producer and a consumer above their quotas, with real sockets and logs; the time of quotas moves only when the tests say so.</summary>
public sealed class QuotaTests : IAsyncLifetime
{
    private readonly ManualTime time = new();
    private readonly ClusterNode node;

    public QuotaTests() => node = new ClusterNode(time: time);

    public async Task InitializeAsync() => await node.CreateTopic("t", ClusterNode.Self);

    public async Task DisposeAsync() => await node.DisposeAsync();

    [Fact]
    public async Task A_producer_above_its_quota_is_answered_at_once_and_read_from_later()
    {
        Limit("producer_byte_rate", 1);
        using var producer = await node.Connect();

        var first = await producer.Produce("t");
        await producer.Send(new MetadataRequest(), 1);
        await Eventually.Holds(() => node.PausedCount == 1, "the connection is muted");

        Assert.Equal(0, first.Responses[0].PartitionResponses[0].BaseOffset);
        Assert.True(first.ThrottleTimeMs > 1_000);
        time.Advance(TimeSpan.FromMilliseconds(first.ThrottleTimeMs));
        Assert.Equal(3, (await producer.Receive<MetadataResponse>(1)).Brokers.Count);
    }

    [Fact]
    public async Task A_producer_that_wants_no_answers_is_muted_all_the_same()
    {
        Limit("producer_byte_rate", 1);
        using var producer = await node.Connect();

        await producer.Send(WireClient.ProduceRequestOf("t", acks: 0), 10);

        // No answer says when it is counted: what comes before that is read.
        await Eventually.Holds(
            async () =>
            {
                await producer.Send(new MetadataRequest(), 1);
                return node.PausedCount == 1;
            },
            "the connection is muted");
        Assert.Equal(1, node.Partitions.Find("t", 0)!.HighWatermark.Value);
    }

    [Fact]
    public async Task A_consumer_above_its_quota_gets_no_records_until_the_time_is_over()
    {
        using var producer = await node.Connect();
        using var first = await node.Connect();
        using var second = await node.Connect();
        await producer.Produce("t");
        Limit("consumer_byte_rate", 5);

        // More than the quota allows at once, or a large batch would never be read.
        var whole = await first.Fetch("t", 0);
        var empty = await second.Fetch("t", 0);

        Assert.True(whole.Responses[0].Partitions[0].Records!.Size > 0 && whole.ThrottleTimeMs > 0);
        Assert.True(empty.Responses.Count == 0 && empty.ThrottleTimeMs > 0);
        await second.Send(new MetadataRequest(), 1);
        await Eventually.Holds(() => node.PausedCount == 1, "the connection is muted");
        time.Advance(TimeSpan.FromMinutes(2));
        await second.Receive<MetadataResponse>(1);
        Assert.True((await second.Fetch("t", 0)).Responses[0].Partitions[0].Records!.Size > 0);
    }

    [Fact]
    public async Task A_session_that_was_held_back_tells_everything_afterwards()
    {
        using var producer = await node.Connect();
        using var first = await node.Connect();
        using var second = await node.Connect();
        var opened = await second.Call<FetchResponse>(SessionOf(0, 0, isWhole: true), 12);
        await producer.Produce("t");
        Limit("consumer_byte_rate", 5);
        await first.Fetch("t", 0);

        var empty = await second.Call<FetchResponse>(SessionOf(opened.SessionId, 1), 12);
        time.Advance(TimeSpan.FromMinutes(2));
        var next = await second.Call<FetchResponse>(SessionOf(opened.SessionId, 2), 12);

        Assert.Equal((opened.SessionId, 0), (empty.SessionId, empty.Responses.Count));
        Assert.True(next.Responses[0].Partitions[0].Records!.Size > 0);
    }

    [Fact]
    public async Task Without_a_quota_nobody_is_throttled()
    {
        Limit("producer_byte_rate", 1);
        node.Apply(new ClientQuotaChanged(new QuotaEntity(null, "test"), "producer_byte_rate", null));
        using var producer = await node.Connect();

        Assert.Equal(0, (await producer.Produce("t")).ThrottleTimeMs);
    }

    private static FetchRequest SessionOf(int id, int epoch, bool isWhole = false) => new()
    {
        MaxBytes = 1 << 20,
        SessionId = id,
        SessionEpoch = epoch,
        Topics = isWhole ? [new() { Topic = "t", Partitions = [new() { PartitionMaxBytes = 1 << 20 }] }] : [],
    };

    private void Limit(string key, double limit) => node.Apply(new ClientQuotaChanged(new QuotaEntity(null, "test"), key, limit));
}
