using ActorBroker.Client;

namespace ActorBroker.Streams.Runtime.Tests;

public sealed class RejectedOutputTests(RuntimeCluster cluster) : RuntimeScenario(cluster)
{
    private string Strict => $"{Id}.strict";

    [Theory]
    [InlineData(ProcessingGuarantee.AtLeastOnce)]
    [InlineData(ProcessingGuarantee.ExactlyOnce)]
    public async Task Only_the_records_that_a_broker_rejects_become_dead_letters(ProcessingGuarantee guarantee)
    {
        await PrepareAsync("a", "future", "b", "keyless", "large", "c");

        var instance = await StartAsync(
            builder => builder.Stream<string, string>(Input, new() { TimestampExtractor = TimeOf })
                .Select(static (key, value) => (value == "keyless" ? null : key, value == "large" ? new string('x', 5000) : value))
                .To(Strict),
            options => (options.Guarantee, options.DeadLetterTopic) = (guarantee, Output));

        await UntilAsync(async () => await CommittedAsync(Input) == 6);
        Assert.Equal(["1=future", "3=keyless", "4=large"], (await ResultsAsync(3)).Order());
        await ExpectStrictAsync("a", "b", "c");
        Assert.False(instance.Completion.IsCompleted);

        static long TimeOf(StreamRecord<string, string> record) => record.TimestampMs + (record.Value == "future" ? 86_400_000 : 0);
    }

    [Theory]
    [InlineData(ProcessingGuarantee.AtLeastOnce)]
    [InlineData(ProcessingGuarantee.ExactlyOnce)]
    public async Task A_batch_that_exceeds_a_segment_loses_only_its_large_record(ProcessingGuarantee guarantee)
    {
        await CreateAsync(Input);
        var limits = new Dictionary<string, string?> { ["segment.bytes"] = "2000" };
        (await Kafka.Admin.CreateTopicsAsync([new NewTopic(Strict, 1) { Configs = limits }]))[0].ThrowIfFailed();
        await Task.WhenAll(SendAsync("0", "a"), SendAsync("1", "large"), SendAsync("2", "b"));

        await StartAsync(
            builder => builder.Stream<string, string>(Input)
                .SelectValues(static value => value == "large" ? new string('x', 5000) : value).To(Strict),
            options => (options.Guarantee, options.DeadLetterTopic) = (guarantee, Output));

        await ExpectAsync("1=large");
        await ExpectStrictAsync("a", "b");
    }

    [Fact]
    public async Task A_transaction_skips_a_cached_result_that_differs_in_each_attempt()
    {
        await PrepareAsync("a", "large", "b");
        var attempts = 0;

        await StartAsync(
            builder => builder.Table<string, string>(Input, "rows").ToStream()
                .SelectValues(value => value == "large" ? new string('x', 5000 + attempts++) : value).To(Strict),
            options => options.DeadLetterTopic = Output);

        await ExpectAsync("1=large");
        await ExpectStrictAsync("a", "b");
    }

    [Theory]
    [InlineData(ProcessingGuarantee.AtLeastOnce)]
    [InlineData(ProcessingGuarantee.ExactlyOnce)]
    public async Task Without_a_handler_the_failure_names_the_input(ProcessingGuarantee guarantee)
    {
        await PrepareAsync("a", new string('x', 5000));

        var instance = await StartAsync(
            builder => builder.Stream<string, string>(Input).To(Strict), options => options.Guarantee = guarantee);

        var error = Assert.IsType<StreamProcessingException>(await FailureOf(instance)).Error;
        Assert.Equal((StreamErrorKind.Production, 1), (error.Kind, error.Record!.Offset));
        Assert.InRange(await CommittedAsync(Input), 0, 1);
    }

    [Theory]
    [InlineData(ProcessingGuarantee.AtLeastOnce)]
    [InlineData(ProcessingGuarantee.ExactlyOnce)]
    public async Task A_rejected_changelog_record_is_never_skipped(ProcessingGuarantee guarantee)
    {
        await PrepareAsync(new string('x', 5000));
        await CreateStrictAsync(Changelog);

        var instance = await StartAsync(
            Appending(), options => (options.Guarantee, options.OnError) = (guarantee, _ => StreamErrorAction.Skip));

        Assert.Contains("cannot be skipped", (await FailureOf(instance)).Message);
        Assert.Equal(0, await CommittedAsync(Input));
    }

    private async Task CreateStrictAsync(string topic)
    {
        var limits = new Dictionary<string, string?>
        {
            ["cleanup.policy"] = "compact",
            ["max.message.bytes"] = "2000",
            ["message.timestamp.after.max.ms"] = "3600000",
        };
        (await Kafka.Admin.CreateTopicsAsync([new NewTopic(topic, 1) { Configs = limits }]))[0].ThrowIfFailed();
    }

    private async Task PrepareAsync(params string[] values)
    {
        await CreateAsync(Input);
        await CreateStrictAsync(Strict);
        await Task.WhenAll(values.Select((value, index) => SendAsync($"{index}", value)));
    }

    private async Task ExpectStrictAsync(params string[] values)
    {
        IReadOnlyList<ConsumeResult> records = [];
        await UntilAsync(async () => (records = await Kafka.RecordsAsync(Strict, committed: true)).Count >= values.Length);
        Assert.Equal(values, records.Select(static record => record.ValueText));
    }
}
