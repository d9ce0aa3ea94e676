using System.Text.RegularExpressions;
using ActorBroker.Testing;

namespace ActorBroker.Connect.Tests.Herding;

public sealed partial class ConnectMetricsTests
{
    private const string Header = "| metric | kind | what |\n|---|---|---|\n";

    [Fact]
    public async Task Prometheus_gets_the_documented_metrics_of_a_source_and_a_sink()
    {
        var (files, address) = (Scratch.Create("metrics"), $"127.0.0.1:{FreePorts.One()}");
        await using var kafka = await TestKafka.StartAsync(
            options => WorkerApi.Configure(options, files).Config("metrics.listener", address));
        var (api, topic) = (new WorkerApi(kafka.Nodes[0]), await kafka.NewTopicAsync());
        await File.WriteAllTextAsync(Path.Combine(files.FullName, "in.txt"), "a\nb\nc\n");
        (await api.PutSourceAsync("in", "in.txt", topic)).Expect(201);
        (await api.PutAsync("out", "connector.class=FileStreamSink", "file=out.txt", $"topics={topic}")).Expect(201);
        await api.UntilAsync("/connectors/out/offsets", "\"kafka_offset\":3");

        var scrape = (await new WorkerApi($"http://{address}").GetAsync("/metrics")).Text;

        Assert.Contains("""kafka_connect_sink_task_metrics_sink_record_send_total{connector="out",task="0"} 3""", scrape);
        Assert.Contains("""kafka_connect_worker_connector_failed_task_count{connector="in"} 0""", scrape);
        var table = string.Concat(Declaration().Matches(scrape).Select(match => match.Result("| `$1` | $3 | $2 |\n"))
            .Order(StringComparer.Ordinal));
        var page = Path.Combine(Checkout.Root, "docs", "reference", "connect-metrics.md");
        if (Environment.GetEnvironmentVariable("ACTORBROKER_WRITE_DOCS") is not null)
        {
            await File.WriteAllTextAsync(page, (await File.ReadAllTextAsync(page)).Split(Header)[0] + Header + table);
        }

        Assert.Equal(table, (await File.ReadAllTextAsync(page)).Split(Header)[1]);
    }

    [GeneratedRegex(@"# HELP ((?:kafka|actorbroker)_connect_\w+) (.*)\n# TYPE \w+ (\w+)")]
    private static partial Regex Declaration();
}
