using System.Diagnostics.Metrics;
using ActorBroker.Testing;
using ActorBroker.Tiering.Metrics;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Tests.Stores;

public sealed class StoreHealthTests
{
    private const string Available = "actorbroker.tiering.store.available";
    private const string Damaged = "actorbroker.tiering.objects.damaged";
    private const string Remote = "kafka.server.brokertopicmetrics.remote";

    [Fact]
    public async Task An_outage_shows_in_doctor_and_the_metrics_until_it_ends()
    {
        await using var cluster = await TieredCluster.StartAsync();
        cluster.Store.IsDown = true;
        await Eventually.Holds(() => Measure(cluster, Available) == 0);
        Assert.Contains("Tiered storage on node 1: Failed to list objects", await cluster.RunAsync("doctor", exitCode: 1));

        cluster.Store.IsDown = false;
        await Eventually.Holds(() => Measure(cluster, Available) == 1);
        Assert.DoesNotContain("Tiered storage", await cluster.RunAsync("doctor", exitCode: null));
    }

    [Fact]
    public async Task Doctor_blames_the_store_and_not_the_nodes_when_tiered_records_are_unreadable()
    {
        await using var cluster = await TieredCluster.StartAsync();
        await cluster.StoreTopicAsync("orders", 1);
        var partitions = cluster.Kafka.Nodes[0].Parts!.Broker.Partitions;
        await Eventually.Holds(() => partitions.All.Any(static one => one.Log?.View.LocalStartOffset.Value == 1));
        cluster.Store.IsDown = true;
        await Eventually.Holds(() => Measure(cluster, Available) == 0);

        var output = await cluster.RunAsync("doctor", exitCode: 1);

        Assert.Contains("Tiered storage on node 1", output);
        Assert.DoesNotContain("Start its nodes", output);
        Assert.DoesNotContain("failed to check", output);
    }

    // Aiven-Open/tiered-storage-for-apache-kafka#596: an upload that hangs fills the disk.
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_hanging_upload_times_out_is_reported_and_is_retried()
    {
        await using var cluster = await TieredCluster.StartAsync(1, static options => options.Config("tiering.request-timeout", "1s"));
        cluster.Store.Before = static (access, key, token) =>
            Task.Delay(access == StoreAccess.Write && key.EndsWith(".log", StringComparison.Ordinal) ? Timeout.Infinite : 0, token);
        await cluster.CreateTopicAsync("orders", 1, ("local.retention.ms", "1"));
        await cluster.ProduceAsync("orders", 1);
        await Eventually.Holds(() => Measure(cluster, Remote + "copyerrors") > 0 && Measure(cluster, Available) == 0);

        cluster.Store.Before = null;
        await cluster.WhenStoredAsync("orders", 1);
        await Eventually.Holds(() => Measure(cluster, Available) == 1);
        Assert.True(Measure(cluster, Remote + "copybytes") > TieredCluster.ValueBytes);
        Assert.Equal(cluster.Image.RemoteTopics.Values.Single().LogOf(0).SizeBytes, Measure(cluster, Remote + "logsizebytes"));
    }

    [Fact]
    public async Task A_missing_object_is_reported_without_a_consumer_until_it_returns()
    {
        await using var cluster = await TieredCluster.StartAsync();
        await cluster.StoreTopicAsync("orders", 1);
        var key = cluster.Store.Keys.Single(static key => key.EndsWith(".log", StringComparison.Ordinal));
        var (path, aside) = (Path.Join(cluster.Store.Root, key), Path.Join(cluster.Store.Root, "aside"));
        File.Move(path, aside);
        await Eventually.Holds(() => Measure(cluster, Damaged) == 1);
        Assert.Contains(key, await cluster.RunAsync("doctor", exitCode: 1));

        File.Move(aside, path);
        await Eventually.Holds(() => Measure(cluster, Damaged) == 0);
    }

    [Theory]
    [InlineData("tiering.store", "relative/path", "absolute path")]
    [InlineData("tiering.store", "azure://records", "account's name")]
    [InlineData("tiering.store", "s3://", "s3://BUCKET")]
    [InlineData("tiering.store", "s3://key:hunter2@bucket", "s3://BUCKET")]
    [InlineData("tiering.s3.endpoint", "http://key:hunter2@127.0.0.1:1", "without credentials")]
    [InlineData("tiering.s3.access-key", "", "set both")]
    [InlineData("tiering.s3.storage-class", "DEEP_ARCHIVE", "cannot be read")]
    [InlineData("tiering.s3.encryption", "kms", "aws:kms")]
    [InlineData("tiering.s3.kms-key-id", "alias/records", "needs tiering.s3.encryption")]
    [InlineData("tiering.s3.role-external-id", "hunter2", "also set tiering.s3.role-arn")]
    [InlineData("tiering.s3.web-identity-token-file", "token", "either this file")]
    public async Task Bad_settings_are_rejected_without_showing_secrets(string name, string value, string expected)
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(() => TestKafka.StartAsync(options =>
        {
            options.RemoteStore = new FaultyStore("unused") { IsDown = true };
            options.Config("tiering.store", "s3://bucket").Config("tiering.s3.access-key", "key").Config("tiering.s3.secret-key", "hunter2")
                .Config(name, value);
        }));
        Assert.Contains(expected, error.Message);
        Assert.DoesNotContain("hunter2", error.Message);
    }

    [Fact]
    public async Task The_manual_lists_every_metric()
    {
        await using var cluster = await TieredCluster.StartAsync();
        List<string> names = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == TieringMetrics.MeterName && instrument.Meter.Scope == cluster.Kafka.Nodes[0].Parts!.Start.Meters)
            {
                names.Add(instrument.Name.Replace('.', '_') + (instrument is ObservableCounter<long> ? "_total" : ""));
            }
        };
        listener.Start();

        var page = await File.ReadAllTextAsync(Path.Join(Checkout.Root, "docs", "operations", "tiered-storage.md"));
        Assert.Equal(names.Order(), page.Split('`').Where(static word => word.Split('_') is ["actorbroker" or "kafka", _, ..]).Order());
    }

    /// <summary>Returns the first node's measurement without tags.</summary>
    private static long? Measure(TieredCluster cluster, string name)
    {
        long? total = null;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is { Meter.Name: TieringMetrics.MeterName } && instrument.Name == name
                && instrument.Meter.Scope == cluster.Kafka.Nodes[0].Parts!.Start.Meters)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => total = tags.IsEmpty ? value : total);
        listener.SetMeasurementEventCallback<int>((_, value, _, _) => total = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return total;
    }
}
