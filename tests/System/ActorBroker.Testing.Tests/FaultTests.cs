using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Testing.Tests;

public sealed class FaultTests : IAsyncLifetime
{
    private TestKafka kafka = null!;

    public async Task InitializeAsync() => kafka = await TestKafka.StartAsync(static o => o.Topic("orders"));

    public async Task DisposeAsync() => await kafka.DisposeAsync();

    [Fact]
    public async Task An_error_is_answered_as_often_as_it_is_wanted()
    {
        var fault = kafka.Faults.Answer(ApiKey.Produce, ErrorCode.NotEnoughReplicas, times: 2, new FaultScope(Topic: "orders"));

        await Produce("one");

        Assert.Equal(2, fault.Count);
        Assert.Single(await kafka.RecordsAsync("orders"));
    }

    [Fact]
    public async Task An_error_that_is_final_reaches_the_caller()
    {
        kafka.Faults.Answer(ApiKey.Produce, ErrorCode.TopicAuthorizationFailed);

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Assert.ThrowsAsync<KafkaException>(() => Produce("one"))).Error);
    }

    [Fact]
    public async Task A_record_whose_answer_is_lost_is_there_once()
    {
        var fault = kafka.Faults.LoseAnswer(ApiKey.Produce);

        await Produce("one");

        Assert.True(fault.HasFired);
        Assert.Single(await kafka.RecordsAsync("orders"));
        Assert.Equal(2, kafka.Requests.Count(static request => request.Api == ApiKey.Produce));
    }

    [Fact]
    public async Task Requests_are_delayed_and_connections_closed()
    {
        var closed = kafka.Faults.CloseConnection(ApiKey.Produce, scope: new FaultScope(ClientId: "shop", Node: 1));
        var delayed = kafka.Faults.Delay(ApiKey.Produce, TimeSpan.FromMilliseconds(50));

        await Produce("one");

        Assert.Equal((1, 1), (closed.Count, delayed.Count));
        await Assert.ThrowsAsync<KafkaExpectationException>(() => kafka.Faults.CloseConnection(ApiKey.Fetch).WhenFiredAsync(TimeSpan.Zero));
    }

    [Fact]
    public void A_fault_for_a_topic_that_is_not_there_is_refused()
    {
        var refused = Assert.Throws<ArgumentException>(() => kafka.Faults.Answer(ApiKey.Produce, ErrorCode.NotEnoughReplicas, scope: new FaultScope(Topic: "order")));

        Assert.Contains("did you mean 'orders'", refused.Message);
    }

    [Fact]
    public async Task A_killed_node_comes_back_with_its_records()
    {
        await Produce("one");

        await kafka.Nodes[0].KillAsync();
        await kafka.Nodes[0].StartAsync();

        await Produce("two");
        Assert.Equal(["one", "two"], (await kafka.RecordsAsync("orders")).Select(static record => record.ValueText));
    }

    [Fact]
    public async Task A_node_that_loses_power_begins_behind_its_torn_tail()
    {
        await Produce("one");
        await Produce("two");

        var lost = await kafka.Nodes[0].KillAsync(losesPower: true);
        await kafka.Nodes[0].StartAsync();

        Assert.True(lost > 0);
        Assert.Equal(["one"], (await kafka.RecordsAsync("orders")).Select(static record => record.ValueText));
    }

    [Fact]
    public async Task A_full_disk_holds_producers_back_until_there_is_room()
    {
        kafka.Nodes[0].IsDiskFull = true;
        var producing = Produce("one");
        await Eventually.Holds(() => kafka.Requests.Count(static request => request.Api == ApiKey.Produce) > 1);
        Assert.Empty(await kafka.RecordsAsync("orders"));

        kafka.Nodes[0].IsDiskFull = false;

        await producing;
        Assert.Single(await kafka.RecordsAsync("orders"));
    }

    private async Task Produce(string value)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, ClientId = "shop" });
        await producer.ProduceAsync(new ProducerRecord("orders", null, value));
    }
}
