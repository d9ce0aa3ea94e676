using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Cli;

public sealed class QueuesCommandTests(QueuesCommandTests.QueueNode node) : IClassFixture<QueuesCommandTests.QueueNode>
{
    private readonly string host = TestKafka.NewName("shop/east");

    private string Url => new Uri(node.Kafka.Nodes[0].HttpAddress, "rabbitmq").ToString();

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_queue_is_created_bound_inspected_replayed_and_deleted()
    {
        await OkAsync("--create-vhost");
        Assert.Equal("Created queue dead.\n", await OkAsync("--create", "--queue", "dead"));
        Assert.Equal("The queue dead already exists.\n", await OkAsync("--create", "--queue", "dead"));
        await OkAsync("--create", "--queue", "work", "--type", "quorum", "--argument", "x-max-length=10");
        await OkAsync("--create-exchange", "--exchange", "orders", "--type", "topic");
        await OkAsync("--bind", "--exchange", "orders", "--queue", "work", "--routing-key", "order.#", "--argument", "n=1");
        await OkAsync("--set-policy", "--policy", "ttl", "--pattern", "^work$", "--argument", "message-ttl=600000");
        await PublishAsync("dead", "first\u001b[2J", new JsonObject { ["x-death"] = new JsonArray(new JsonObject { ["queue"] = "work" }) });
        await PublishAsync("dead", "second", []);

        Assert.Contains("\nfirst [2J\n", await OkAsync("--peek", "--queue", "dead"));
        var replay = await RunAsync("--replay", "--queue", "dead");
        Assert.Equal((1, "Replayed 1 message(s).\n  1 to work\n"), (replay.ExitCode, replay.Out.Split("1 message(s) stay")[0]));
        Assert.Matches(@"(?s)Ready: +1 .*""x-max-length"":10.*Policy: +ttl.*from orders, routing key order\.#",
            await OkAsync("--describe", "--queue", "work"));
        Assert.Matches(@"work +quorum +true +running +1 +0 +0 +ttl", await OkAsync("--list"));

        Assert.Equal(1, (await RunAsync("--unbind", "--exchange", "orders", "--queue", "work", "--routing-key", "order.#")).ExitCode);
        await OkAsync("--unbind", "--exchange", "orders", "--queue", "work", "--routing-key", "order.#", "--argument", "n=1");
        Assert.DoesNotContain("orders", await OkAsync("--bindings"));
        Assert.Contains("not empty", (await RunAsync("--delete", "--queue", "work", "--if-empty")).Error);
        Assert.Equal(1, (int)JsonNode.Parse(await OkAsync("--purge", "--queue", "work", "--json"))!["purged"]!);
        await OkAsync("--delete", "--queue", "work", "--if-empty");
        Assert.Equal("dead", $"{Assert.Single(JsonNode.Parse(await OkAsync("--list", "--json"))!.AsArray())!["name"]}");
    }

    [Fact]
    public async Task An_import_lists_what_it_skips_and_its_export_changes_nothing()
    {
        var path = Path.Combine(Scratch.Create("queues").FullName, "definitions.json");
        await File.WriteAllTextAsync(path, """{"users":[{"name":"shop"}],"queues":[{"name":"café","durable":true}]}""",
            System.Text.Encoding.Unicode);
        await OkAsync("--create-vhost");

        Assert.StartsWith("Would import", await OkAsync("--import", "--file", path, "--dry-run"));
        Assert.Matches(@"(?s)^Imported .*queues: 1.*Skipped users: .*actorbroker users.*shop", await OkAsync("--import", "--file", path));

        await File.WriteAllTextAsync(path, await OkAsync("--export"));
        Assert.EndsWith("queues: 0, bindings: 0. Unchanged: 1.\n", await OkAsync("--import", "--file", path));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task An_Event_Grid_file_is_imported_with_its_URLs_and_its_unused_keys(string encoding)
    {
        var (path, topic) = (Path.Combine(Scratch.Create("queues").FullName, "appsettings.json"), $"orders-{encoding}");
        await File.WriteAllTextAsync(path, $$"""
            { // The simulator's own port and key.
              "Topics": [{ "name": "{{topic}}", "port": 60101, "key": "k",
                "subscribers": [{ "name": "audit", "endpoint": "http://127.0.0.1:9/?code=classified", }] }] }
            """, System.Text.Encoding.GetEncoding(encoding));

        var import = await InDefaultHostAsync("--import", "--file", path);

        Assert.Equal(0, import.ExitCode);
        Assert.Matches($@"(?s)/{topic}/api/events\n.*Set event-grid.listener.*Not used: Topics\[0\].port, Topics\[0\].key\.", import.Out);
        Assert.Matches($"{topic}.event-grid/subscriptions/audit +event-grid-subscription", (await InDefaultHostAsync("--list")).Out);
        Assert.Matches(@"(?s)Event Grid subscription.*endpoint = http://127.0.0.1:9/\?\[hidden\].*handshake = pending",
            (await InDefaultHostAsync("--describe", "--queue", $"{topic}.event-grid/subscriptions/audit")).Out);
        Assert.Equal(0, (await InDefaultHostAsync("--delete", "--queue", $"{topic}.event-grid")).ExitCode);
    }

    [Fact]
    public async Task An_emulator_s_config_is_imported_with_a_report_and_its_entities_are_shown()
    {
        var path = Path.Combine(Scratch.Create("queues").FullName, "Config.json");
        await File.WriteAllTextAsync(path, """
            {"UserConfig":{"Namespaces":[{"Queues":[{"Name":"bad","Properties":{"LockDuration":"PT1H"}}],
              "Topics":[{"Name":"Events","Subscriptions":[{"Name":"audit"}]}]}]}}
            """);

        var import = await InDefaultHostAsync("--import", "--file", path);

        Assert.Equal(1, import.ExitCode);
        Assert.Matches(@"(?s)^rejected +queue bad: .*five minutes.*created +topic Events\n.*Created: 2, .*rejected: 1", import.Out);
        Assert.Matches(@" DEAD.*\n.*events +service-bus-topic", (await InDefaultHostAsync("--list")).Out);
        Assert.Matches(@"(?s)Service Bus subscription.*Dead letters: +0.*LockDuration = PT1M.*Rule: +\$Default: 1=1",
            (await InDefaultHostAsync("--describe", "--queue", "Events/Subscriptions/audit")).Out);
        Assert.Equal("Purged 0 message(s) from queue events/subscriptions/audit.\n",
            (await InDefaultHostAsync("--purge", "--queue", "events/subscriptions/audit", "--subqueue", "dead-letters")).Out);
        Assert.Contains("leaves out 2", (await InDefaultHostAsync("--export")).Error);
        Assert.Contains("Remove --vhost", (await RunAsync("--import", "--file", path)).Error);
    }

    private Task<CommandRun> InDefaultHostAsync(params string[] arguments) =>
        CommandRun.Of([.. ArgumentsFor(arguments).Select(argument => argument == host ? "/" : argument)]);

    [Fact]
    public async Task A_declined_prompt_deletes_nothing()
    {
        await OkAsync("--create-vhost");
        await OkAsync("--create", "--queue", "kept", "--transient");
        var context = new CommandContext(static () => new MemoryStream("n\n"u8.ToArray()), TextWriter.Null, new StringWriter(), false,
            InputIsTerminal: true);

        Assert.Equal(1, await CommandLine.RunAsync(ArgumentsFor("--delete", "--queue", "kept"), context));

        Assert.Contains("Delete queue kept with its 0 message(s)?", context.Error.ToString());
        Assert.Contains("transient", await OkAsync("--describe", "--queue", "kept"));
    }

    [Theory]
    [InlineData("--describe --queue none", 1, "no queue 'none'")]
    [InlineData("--describe", 2, "--queue is required")]
    [InlineData("--list --queue q", 2, "--queue cannot be used with --list")]
    [InlineData("--peek --queue q --max-messages 0", 2, "at least 1")]
    [InlineData("--bind --exchange e", 2, "exactly one of --queue and --to-exchange")]
    [InlineData("--delete --queue ..", 2, "cannot be used as a name")]
    public async Task A_mistake_is_explained(string arguments, int exitCode, string error)
    {
        var run = await RunAsync(arguments.Split(' '));

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(error, run.Error);
    }

    [Fact]
    public async Task Doctor_names_a_queue_that_loses_dead_letters()
    {
        await OkAsync("--create-vhost");
        await OkAsync("--create", "--queue", "leaky", "--argument", "x-message-ttl=0", "--argument", "x-dead-letter-exchange=404");
        await PublishAsync("leaky", "lost", []);

        var report = "";
        await Eventually.Holds(
            async () => (report = (await CommandRun.Of("doctor", "--bootstrap-server", node.Kafka.BootstrapServers)).Out).Contains("leaky"),
            details: () => report);

        Assert.Matches("(?s)Queue 'leaky' in vhost .*: it drops dead letters.*actorbroker queues describe", report);
    }

    [Fact]
    public async Task The_tree_of_the_cluster_shows_a_queue_on_its_leader()
    {
        await OkAsync("--create-vhost");
        await OkAsync("--create", "--queue", "shown");

        var tree = await CommandRun.Of("cluster", "--tree", "--bootstrap-server", node.Kafka.BootstrapServers);

        Assert.Contains($"── queue 'shown' in vhost '{host}'\n", tree.Out);
    }

    private string[] ArgumentsFor(params string[] arguments) =>
        ["queues", .. arguments, "--vhost", host, "--management-url", Url, "--bootstrap-server", node.Kafka.BootstrapServers];

    private Task<CommandRun> RunAsync(params string[] arguments) => CommandRun.Of(ArgumentsFor(arguments));

    private async Task<string> OkAsync(params string[] arguments)
    {
        var run = await RunAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Out;
    }

    private async Task PublishAsync(string queue, string payload, JsonObject headers)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.PostAsJsonAsync(
            $"{Url}/api/exchanges/{Uri.EscapeDataString(host)}/amq.default/publish",
            new JsonObject { ["routing_key"] = queue, ["payload"] = payload, ["properties"] = new JsonObject { ["headers"] = headers } });
        response.EnsureSuccessStatusCode();
    }

    public sealed class QueueNode : IAsyncLifetime
    {
        public TestKafka Kafka { get; private set; } = null!;

        public async Task InitializeAsync() => Kafka = await TestKafka.StartAsync(static options => options.Http = true);

        public async Task DisposeAsync() => await Kafka.DisposeAsync();
    }
}
