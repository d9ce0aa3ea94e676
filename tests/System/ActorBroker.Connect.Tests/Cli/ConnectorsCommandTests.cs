using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Cli;
using ActorBroker.Cli.Connectors;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Connect.Tests.Cli;

/// <summary>Runs <c>connectors</c> and <c>doctor</c> against a node that requires authentication.</summary>
public sealed class ConnectorsCommandTests : IAsyncLifetime
{
    private readonly DirectoryInfo directory = Scratch.Create("connectors-");
    private TestKafka kafka = null!;

    private string ConnectUrl => $"--connect-url {new Uri(kafka.Nodes[0].HttpAddress, "connect")}";

    public async Task InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(options => options.User("admin", "secret").Topic("lines")
            .Config("connect.allowed-paths", directory.FullName).Config("connect.offset-flush-interval", "100ms")
            .Config("connect.offset-partitions", "1").Config("connect.status-partitions", "2").Config("connect.restart-backoff", "30s")
            .Http = true);
        Write("client", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=admin\nsasl.password=secret");
    }

    public async Task DisposeAsync()
    {
        await kafka.DisposeAsync();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_verification_that_cannot_run_does_not_exit_as_a_difference_does()
    {
        await RunAsync($"connectors create f --config connector.class=FileStreamSink --config topics=lines --config file=~/f {ConnectUrl}");
        foreach (var (connector, reason) in new[] { ("f", "is not a source of change events"), ("absent", "not found") })
        {
            var (code, text) = await RunAsync($"connectors verify {connector} {ConnectUrl}");

            Assert.Equal(3, code);
            Assert.Contains(reason, text);
        }
    }

    [Fact]
    public async Task An_ignored_setting_is_reported_by_each_command_that_shows_settings()
    {
        var settings = $"--name w --config connector.class=FileStreamSink --config topics=lines --config file={Write("w", "")}";
        foreach (var command in (string[])[$"--validate {settings} --config colour=red", $"--create {settings} --config colour=red",
            "--alter --name w --config tasks.max=1", "--describe --name w"])
        {
            var (code, text) = await RunAsync($"connectors {command} {ConnectUrl}");

            Assert.Equal(0, code);
            Assert.Contains("colour is unknown, and is ignored", text);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Inspecting_and_mistakes_create_no_topic()
    {
        Assert.DoesNotContain("connector", (await RunAsync("doctor --watch-ms 0")).Text);
        Assert.Equal("[]", (await SucceedAsync("--list --json")).Trim());
        Assert.Contains("batch.size", await SucceedAsync("--plugins --class FileStreamSource"));
        (string Arguments, int Code, string Text)[] mistakes =
        [
            ("--validate --name a --config connector.class=FileStreamSource --config topik=t", 1, "topik: "),
            ("--describe --name missing", 1, "missing"),
            ("--alter --name missing --config a=b", 1, "missing"),
            ("--delete --name ..", 2, "not a valid connector name"),
            ("--list --task 1", 2, "--task cannot be used with --list"),
            ($"--create --file {Write("broken.json", "{\"name\":")}", 2, "broken.json"),
        ];
        foreach (var mistake in mistakes)
        {
            var (code, text) = await RunAsync($"connectors {mistake.Arguments} {ConnectUrl}");
            Assert.True(code == mistake.Code && text.Contains(mistake.Text), $"{mistake}: {code} {text}");
        }

        Assert.Contains("ends with /connect", (await RunAsync($"connectors --list --connect-url {kafka.Nodes[0].HttpAddress}")).Text);
        Assert.DoesNotContain(await kafka.Admin.ListTopicsAsync(includeInternal: true), static topic => topic.Name.Contains("connect"));
    }

    [Fact]
    public async Task A_source_is_created_positioned_and_deleted()
    {
        Write("in.txt", "one\ntwo\n");
        var file = Write("source", "name=a#é\r\nconnector.class=FileStreamSource\r\nfile=in.txt\r\ntopic=lines\r\n", Encoding.Unicode);
        var offsets = Write("offsets", """{"offsets":[{"partition":{"filename":"in.txt"},"offset":{"position":4}}]}""");
        await SucceedAsync($"--create --file {file} --config batch.size=7 --initial-state stopped");
        await SucceedAsync($"--alter-offsets --name a#é --file {offsets}");
        await SucceedAsync("--alter --name a#é --delete-config batch.size");
        await SucceedAsync("--resume --name a#é");
        await AwaitAsync($"connectors --offsets --name a#é {ConnectUrl}", "\"position\":8");
        Assert.Single(await kafka.RecordsAsync("lines"));
        Assert.DoesNotContain("batch.size", await SucceedAsync("--describe --name a#é"));
        await SucceedAsync("--pause --name a#é");
        await AwaitAsync($"connectors --list {ConnectUrl}", "PAUSED");
        await SucceedAsync("--stop --name a#é");
        await SucceedAsync("--reset-offsets --name a#é");
        Assert.Empty(JsonNode.Parse(await SucceedAsync("--offsets --name a#é --json"))!["offsets"]!.AsArray());
        await SucceedAsync("--delete --name a#é");
        await AwaitAsync($"connectors --list --json {ConnectUrl}", "[]");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_bad_record_is_found_and_skipped()
    {
        await using var producer = new KafkaProducer(
            new ProducerOptions { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("admin") });
        await producer.ProduceAsync(new ProducerRecord("lines", null, "not JSON"));
        var file = Write("sink", """{"name":"to-file","config":{"connector.class":"FileStreamSink","topics":"lines","file":"out"}}""");
        await SucceedAsync($"--create --file {file} --config value.converter=org.apache.kafka.connect.json.JsonConverter");
        await AwaitAsync("doctor --watch-ms 0", "PROBLEM  Task 0 of connector to-file has failed");
        await AwaitAsync($"connectors --describe --name to-file {ConnectUrl}", "sink, FAILED, runs as User:admin");
        await AwaitAsync($"connectors --list --json {ConnectUrl}", "\"lag\": 1");
        await AwaitAsync($"connectors --errors --name to-file {ConnectUrl}", "lines-0@0");
        await SucceedAsync("--alter --name to-file --config errors.tolerance=all");
        await AwaitAsync($"doctor --watch-ms 0 {ConnectUrl}", "to-file has skipped");
        await SucceedAsync("--restart --name to-file --task 0");
        await Eventually.Holds(async () => !(await RunAsync("doctor --watch-ms 0")).Text.Contains("connector to-file"));
    }

    [Fact]
    public void An_unknown_record_position_is_a_dash()
    {
        using var output = new StringWriter();
        var printer = new ConnectorPrinter(new(static () => Stream.Null, output, output, false, false), asJson: false);

        printer.Errors(JsonNode.Parse("""[{"time_ms":0,"task":7,"stage":"TASK_PUT"}]""")!.AsArray());

        Assert.Matches("7 +- +TASK_PUT", $"{output}");
    }

    private string Write(string name, string text, Encoding? encoding = null)
    {
        File.WriteAllText(Path.Combine(directory.FullName, name), text, encoding ?? new UTF8Encoding(false));
        return "~/" + name;
    }

    private Task AwaitAsync(string command, string expected)
    {
        var text = "";
        return Eventually.Holds(async () => (text = (await RunAsync(command)).Text).Contains(expected), expected, () => text);
    }

    private async Task<string> SucceedAsync(string arguments)
    {
        var (code, text) = await RunAsync($"connectors {arguments} {ConnectUrl}");
        Assert.True(code == 0, $"{arguments}: {text}");
        return text;
    }

    /// <summary>Runs a command, in which ~ is the test's directory.</summary>
    private async Task<(int Code, string Text)> RunAsync(string command)
    {
        using var output = new StringWriter();
        var arguments = $"{command} --bootstrap-server {kafka.BootstrapServers} --command-config ~/client".Split(' ');
        var context = new CommandContext(static () => Stream.Null, output, output, false, false);
        return (await CommandLine.RunAsync([.. arguments.Select(one => one.Replace("~", directory.FullName))], context), $"{output}");
    }
}
