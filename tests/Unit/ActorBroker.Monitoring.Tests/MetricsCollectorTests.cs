using System.Diagnostics.Metrics;
using System.Text;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Monitoring.Tests;

public sealed class MetricsCollectorTests : IDisposable
{
    private readonly NodeMeters meters = new();
    private readonly Meter meter;
    private readonly MetricsCollector collector;

    public MetricsCollectorTests()
    {
        meter = meters.Create("ActorBroker.Test");
        collector = new MetricsCollector(meters);
    }

    private string Text => Encoding.UTF8.GetString(collector.Collect());

    public void Dispose()
    {
        collector.Dispose();
        meters.Dispose();
    }

    [Fact]
    public void A_tally_is_a_counter_with_its_description()
    {
        var tally = meter.CreateTally("kafka.server.test.bytesin", description: "Bytes that came");

        tally.Add(3);
        tally.Add(4);

        Assert.Contains("# HELP kafka_server_test_bytesin_total Bytes that came\n# TYPE kafka_server_test_bytesin_total counter\nkafka_server_test_bytesin_total 7\n", Text);
    }

    [Fact]
    public void Units_are_part_of_a_name_as_a_collector_of_OpenTelemetry_has_it()
    {
        meter.CreateObservableGauge("actorbroker.test.held", static () => 1.5, "By");
        meter.CreateObservableCounter("actorbroker.test.waited", static () => 2, "s");
        meter.CreateObservableGauge("actorbroker.test.people", static () => 3, "{person}");

        var text = Text;

        Assert.Contains("\nactorbroker_test_held_bytes 1.5\n", text);
        Assert.Contains("\nactorbroker_test_waited_seconds_total 2\n", text);
        Assert.Contains("\nactorbroker_test_people 3\n", text);
    }

    [Fact]
    public void Labels_keep_what_clients_can_name()
    {
        meter.CreateObservableGauge("actorbroker.test.named", static () => new Measurement<int>(1, new("client-id", "a\"b\\c\nd"), new KeyValuePair<string, object?>("partition", 7)));

        Assert.Contains("""actorbroker_test_named{client_id="a\"b\\c\nd",partition="7"} 1""", Text);
    }

    [Fact]
    public void What_is_told_now_and_then_is_summed_up()
    {
        var pauses = meter.CreateHistogram<double>("actorbroker.test.pauses", "s");
        var changes = meter.CreateUpDownCounter<int>("actorbroker.test.open");

        pauses.Record(0.5, new KeyValuePair<string, object?>("quota", "produce"));
        pauses.Record(1, new KeyValuePair<string, object?>("quota", "produce"));
        changes.Add(3);
        changes.Add(-1);

        var text = Text;
        Assert.Contains("actorbroker_test_pauses_seconds_count{quota=\"produce\"} 2\nactorbroker_test_pauses_seconds_sum{quota=\"produce\"} 1.5\n", text);
        Assert.Contains("\nactorbroker_test_open 2\n", text);
        Assert.Contains("\nactorbroker_test_open 2\n", Text);
    }

    [Fact]
    public void Names_without_end_share_one_series()
    {
        var told = meter.CreateCounter<int>("actorbroker.test.clients");

        for (var client = 0; client < 5_000; client++)
        {
            told.Add(1, new KeyValuePair<string, object?>("client", client));
        }

        var lines = Text.Split('\n').Where(static line => line.StartsWith("actorbroker_test_clients_total", StringComparison.Ordinal)).ToList();
        Assert.Equal(1_001, lines.Count);
        Assert.Contains("actorbroker_test_clients_total 4000", lines);
    }

    [Fact]
    public void A_figure_that_cannot_be_looked_up_keeps_no_other_back()
    {
        meter.CreateObservableGauge("actorbroker.test.broken", static int () => throw new InvalidOperationException("its part of the node has ended"));
        meter.CreateObservableGauge("actorbroker.test.whole", static () => 1);

        var text = Text;

        Assert.Contains("\nactorbroker_test_whole 1\n", text);
        Assert.Contains("\nactorbroker_metrics_incomplete_total 1\n", text);
    }

    [Fact]
    public void Another_node_of_the_process_tells_its_own()
    {
        using var other = new NodeMeters();
        other.Create("ActorBroker.Test").CreateObservableGauge("actorbroker.test.other", static () => 1);

        Assert.DoesNotContain("actorbroker_test_other", Text);
    }
}
