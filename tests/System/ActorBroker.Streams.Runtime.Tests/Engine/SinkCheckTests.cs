using ActorBroker.Protocol;
using ActorBroker.Testing;

namespace ActorBroker.Streams.Runtime.Tests;

public sealed class SinkCheckTests(RuntimeCluster cluster) : RuntimeScenario(cluster)
{
    private string Missing => $"{Id}.missing";

    [Fact]
    public async Task A_missing_sink_fails_the_start_if_the_cluster_does_not_create_topics()
    {
        await using var strict = await TestKafka.StartAsync(options => options.Topic(Input).Config("auto.create.topics.enable", "false"));

        var error = await Assert.ThrowsAsync<StreamsException>(() =>
            StartAsync(Build, options => options.BootstrapServers = strict.BootstrapServers));

        Assert.Contains($"automatic topic creation is off: {Missing}.", error.Message);
    }

    [Fact]
    public async Task A_missing_sink_fails_the_start_if_the_client_does_not_create_topics()
    {
        await CreateAsync(Input);

        var error = await Assert.ThrowsAsync<StreamsException>(() =>
            StartAsync(Build, static options => options.ClientProperties["allow.auto.create.topics"] = "false"));

        Assert.Contains(Missing, error.Message);
    }

    [Fact]
    public async Task A_sink_is_created_by_its_first_record()
    {
        await CreateAsync(Input);

        await StartAsync(Build);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Kafka.Admin.DescribeTopicsAsync([Missing]))[0].Error);
        await SendAsync("k", "a");

        await UntilAsync(async () => await CommittedAsync(Input) == 1);
        Assert.Single(await Kafka.RecordsAsync(Missing));
    }

    [Fact]
    public async Task A_missing_dead_letter_topic_is_a_warning()
    {
        await CreateAsync(Input);

        await StartAsync(Appending(), options =>
            (options.DeadLetterTopic, options.ClientProperties["allow.auto.create.topics"]) = (Missing, "false"));

        Assert.Contains(Log, line => line.Id == 8065 && line.Text.Contains(Missing));
    }

    private void Build(StreamBuilder builder) => builder.Stream<string, string>(Input).To(Missing);
}
