using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Streams.Runtime.Tests;

public sealed class TopicChangeTests(RuntimeCluster cluster) : RuntimeScenario(cluster)
{
    [Fact]
    public async Task Many_windowed_aggregations_commit()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");

        await StartAsync(builder =>
        {
            var grouped = builder.Stream<string, string>(Input).GroupByKey();
            for (var seconds = 1; seconds <= 150; seconds++)
            {
                grouped.WindowedBy(TimeWindows.Tumbling(TimeSpan.FromSeconds(seconds))).Count(new($"w{seconds}") { Logging = false });
            }
        });

        await UntilAsync(async () => await CommittedAsync(Input) == 1);
    }

    [Fact]
    public async Task The_partitioner_property_applies_to_repartition_topics()
    {
        await CreateAsync(Input, 3);
        await CreateAsync($"{Id}.rows", 3);
        string[] keys = ["a", "b", "c", "d", "e", "f"];
        var options = new ProducerOptions { BootstrapServers = Kafka.BootstrapServers, Partitioner = Partitioner.Crc32 };
        await using (var producer = new KafkaProducer(options))
        {
            await Task.WhenAll(keys.Select(key => producer.ProduceAsync(new ProducerRecord($"{Id}.rows", key, "row") { TimestampMs = 1 })));
        }

        await Task.WhenAll(keys.Select(key => SendAsync("order", key)));
        await StartAsync(
            builder => builder.Stream<string, string>(Input).SelectKey(static (_, value) => value)
                .LeftJoin(builder.Table<string, string>($"{Id}.rows", "rows"), static (_, row) => row ?? "none").To(Output),
            static options => options.ClientProperties["partitioner"] = "consistent_random");

        Assert.Equal(keys.Select(static key => $"{key}=row"), (await ResultsAsync(keys.Length)).Order());
        Assert.DoesNotContain(Log, static line => line.Id == 8022);
    }

    [Fact]
    public async Task A_short_wait_for_metadata_does_not_hide_a_missing_topic()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");

        var instance = await StartAsync(
            builder => builder.Stream<string, string>(Input).To(_ => $"{Id}.missing"),
            static options =>
            {
                options.ClientProperties["max.block.ms"] = "200";
                options.ClientProperties["allow.auto.create.topics"] = "false";
            });

        Assert.Contains($"Topic {Id}.missing does not exist", (await FailureOf(instance)).Message);
    }

    [Fact]
    public async Task A_source_that_was_recreated_during_a_stop_is_logged_and_read_from_its_start()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");
        var first = await StartAsync(Appending());
        await ExpectAsync("k=a");
        await first.StopAsync();

        await RecreateAsync("b", "c");
        await UntilAsync(async () => await CommittedAsync(Input) == 0);
        await StartAsync(Appending(), static options => options.CacheBytes = 0);

        await ExpectAsync("k=a", "k=ab", "k=abc");
        Assert.Contains(Log, line => line.Id == 8025 && line.Text.Contains(Input));
    }

    [Fact]
    public async Task A_recreated_global_table_stops_the_instance()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");
        var instance = await StartAsync(
            builder => builder.GlobalTable<string, string>(Input),
            static options => options.MaintenanceInterval = TimeSpan.FromMilliseconds(50));
        await UntilAsync(() => instance.State == StreamsState.Running);

        await RecreateAsync("b");

        Assert.Contains($"{Input} of a global table was recreated", (await FailureOf(instance)).Message);
    }

    [Fact]
    public async Task A_source_that_is_recreated_while_it_is_read_is_read_from_its_start()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");
        await StartAsync(builder => builder.Stream<string, string>(Input).To(Output));
        await ExpectAsync("k=a");

        await RecreateAsync("b", "c");

        await ExpectAsync("k=a", "k=b", "k=c");
    }

    [Fact]
    public async Task A_source_that_is_recreated_before_the_first_fetch_is_read_from_its_start()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");
        await Kafka.Admin.AlterGroupOffsetsAsync(Id, new Dictionary<TopicPartition, OffsetAndMetadata> { [new(Input, 0)] = new(1) });
        var recreation = new Lazy<Task>(() => Task.Run(() => RecreateAsync("b", "c")));

        await StartAsync(builder => builder.Stream<string, string>(Input).ProcessValues(() => new SlowToStart(recreation)).To(Output));

        await Kafka.ExpectAsync(Output, static record => record.ValueText == "c", Eventually.Deadline);
        await ExpectAsync("k=b", "k=c");
    }

    [Fact]
    public async Task A_position_in_a_deleted_source_is_not_committed_to_its_successor()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");
        var instance = await StartAsync(
            builder => builder.Stream<string, string>(Input).To(Output),
            static options => (options.Guarantee, options.CommitInterval) = (ProcessingGuarantee.AtLeastOnce, TimeSpan.FromHours(1)));
        await ExpectAsync("k=a");

        // The group revokes the task, which then tries to commit.
        (await Kafka.Admin.DeleteTopicsAsync([Input]))[0].ThrowIfFailed();
        await UntilAsync(() => instance.State != StreamsState.Running);
        await CreateAsync(Input);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = Kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord(Input, "k", "b"));
        await producer.ProduceAsync(new ProducerRecord(Input, "k", "c"));

        await ExpectAsync("k=a", "k=b", "k=c");
    }

    [Fact]
    public async Task Skipping_deleted_records_is_logged()
    {
        await CreateAsync(Input);
        await Task.WhenAll(SendAsync("k", "a"), SendAsync("k", "b"), SendAsync("k", "c"));
        var partition = new TopicPartition(Input, 0);
        await Kafka.Admin.AlterGroupOffsetsAsync(Id, new Dictionary<TopicPartition, OffsetAndMetadata> { [partition] = new(1) });
        await Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [partition] = 2 });

        await StartAsync(builder => builder.Stream<string, string>(Input).To(Output));

        await ExpectAsync("k=c");
        Assert.DoesNotContain(Log, static line => line.Id == 8024);
        await UntilAsync(() => Log.Any(line => line.Text.Contains($"{partition}")));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Latest_skips_the_first_topics_records_but_not_those_of_its_successor()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");
        var first = await StartAtLatestAsync();
        await UntilAsync(async () => await CommittedAsync(Input) == 1);
        await first.StopAsync();
        await RecreateAsync("b", "c");
        await UntilAsync(async () => await CommittedAsync(Input) == 0);

        await StartAtLatestAsync();

        await ExpectAsync("k=b", "k=c");

        Task<StreamsApplication> StartAtLatestAsync() => StartAsync(
            builder => builder.Stream<string, string>(Input).To(Output),
            static options => options.ClientProperties["auto.offset.reset"] = "latest");
    }

    private async Task RecreateAsync(params string[] values)
    {
        (await Kafka.Admin.DeleteTopicsAsync([Input]))[0].ThrowIfFailed();
        await CreateAsync(Input);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = Kafka.BootstrapServers });
        await Task.WhenAll(values.Select(value => producer.ProduceAsync(new ProducerRecord(Input, "k", value))));
    }

    /// <summary>Waits for some work after its task has looked up the offsets, and before it fetches.</summary>
    private sealed class SlowToStart(Lazy<Task> work) : StreamProcessor<string, string, string, string>
    {
        public override void Initialize() => work.Value.Wait();

        public override void Process(in StreamRecord<string, string> record) => Forward(record);
    }
}
