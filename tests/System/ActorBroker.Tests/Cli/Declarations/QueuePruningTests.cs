using ActorBroker.Testing;

namespace ActorBroker.Tests.Cli.Declarations;

public sealed class QueuePruningTests : IAsyncLifetime
{
    private TestKafka kafka = null!;

    private string Url => $"{kafka.Nodes[0].HttpAddress}";

    public async Task InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(static options => options.Topic("clicks").Topic("queue.plain").Http = true);
        await QueuesAsync("--create", "--queue", "jobs");
    }

    public async Task DisposeAsync() => await kafka.DisposeAsync();

    [Fact]
    public async Task Pruning_deletes_only_topics_that_store_no_queue_or_entity()
    {
        var entities = Path.Combine(Scratch.Create("entities").FullName, "Config.json");
        await File.WriteAllTextAsync(entities, """
            {"UserConfig":{"Namespaces":[{"Queues":[{"Name":"bus"}],"Topics":[{"Name":"events","Subscriptions":[{"Name":"audit"}]}]}]}}
            """);
        await QueuesAsync("--import", "--file", entities);
        await QueuesAsync("--create-vhost", "--vhost", "east");
        await QueuesAsync("--create", "--queue", "a b", "--vhost", "east");
        await RunAsync("configs", "--alter", "--topic", "queue.jobs", "--delete-config", "file.delete.delay.ms");

        var run = await PruneAsync("[]", Url);

        Assert.Equal(["- topic clicks", "- topic queue.plain"], run.Out.Split('\n').Where(static line => line.StartsWith('-')));
    }

    [Fact]
    public async Task The_owner_decides_without_the_console()
    {
        await RunAsync("configs", "--alter", "--topic", "queue.jobs", "--delete-config", "file.delete.delay.ms");

        var run = await PruneAsync("[]", $"{Url}missing");

        Assert.Equal(["- topic clicks", "- topic queue.plain"], run.Out.Split('\n').Where(static line => line.StartsWith('-')));
    }

    [Fact]
    public async Task Without_the_console_a_doubtful_topic_is_kept()
    {
        await RunAsync("configs", "--alter", "--topic", "queue.plain", "--delete-config", "actorbroker.owner");

        var run = await PruneAsync("[]", $"{Url}missing");

        Assert.Equal(["- topic clicks"], run.Out.Split('\n').Where(static line => line.StartsWith('-')));
        Assert.Contains("queue.plain is not pruned, because it may store a queue", run.Error);
    }

    [Fact]
    public async Task A_declared_queue_topic_keeps_its_unlimited_retention()
    {
        await PruneAsync("[{ name: queue.jobs }]", Url);

        Assert.Contains("retention.ms=-1", await RunAsync("topics", "describe", "queue.jobs", "--lines"));
    }

    [Fact]
    public async Task A_queue_keeps_its_schema()
    {
        await PruneAsync("""
            []
            schemas: [{ subject: queue.jobs-value, schema: '"string"' }, { subject: queue.gone-value, schema: '"string"' }]
            """, Url);

        var run = await PruneAsync("[]\nschemas: []", Url);

        Assert.Contains("- subject queue.gone-value", run.Out);
        Assert.DoesNotContain("queue.jobs", run.Out);
    }

    [Fact]
    public async Task An_export_omits_the_topics_of_queues()
    {
        var export = await RunAsync("export", "--http-url", Url);

        Assert.Contains("queue.plain", export);
        Assert.DoesNotContain("queue.jobs", export);
    }

    private async Task<CommandRun> PruneAsync(string topics, string url)
    {
        var run = await CommandRun.Of(
            $"topics: {topics}\n# end\n", ["apply", "-f", "-", "--prune", "--http-url", url, "-b", kafka.BootstrapServers]);
        Assert.True(run.ExitCode == 0, run.Error);
        return run;
    }

    private Task<string> QueuesAsync(params string[] arguments) => RunAsync(["queues", .. arguments, "--management-url", $"{Url}rabbitmq"]);

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await CommandRun.Of([.. arguments, "-b", kafka.BootstrapServers]);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Out;
    }
}
