using System.Net.Http.Json;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Connectors.Tests.Storage;

/// <summary>Runs a storage sink in a real node that is killed once, on a topic with aborted transactions.</summary>
internal static class WorkerScenario
{
    private const int Records = 40;

    public static async Task RunAsync(string[] settings, Func<Task<IDictionary<string, byte[]>>> readAsync)
    {
        await using var kafka = await TestKafka.StartAsync(options => options.Topic("t", partitions: 2)
            .Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1").Http = true);
        await ProduceAsync(kafka);
        using var http = new HttpClient { BaseAddress = kafka.Nodes[0].HttpAddress };
        using var created = await http.PutAsJsonAsync("connect/connectors/sink/config", SinkGroup.Settings(
        [
            .. settings, "topics=t", "tasks.max=2", "flush.size=3", "rotate.schedule.interval.ms=200", "value.converter=JsonConverter",
            "value.converter.schemas.enable=false", SinkGroup.Partitioner + "TimeBasedPartitioner", "partition.duration.ms=1",
            "path.format=HHmmssSSS",
        ]));
        Assert.True(created.IsSuccessStatusCode, await created.Content.ReadAsStringAsync());

        await Eventually.Holds(async () => (await StoredAsync()).Length > 0);
        await kafka.Nodes[0].KillAsync();
        await kafka.Nodes[0].StartAsync();
        await Eventually.Holds(async () => !Enumerable.Range(0, Records).Except(await StoredAsync()).Any());

        Assert.Equal(Enumerable.Range(0, Records), await StoredAsync());

        async Task<int[]> StoredAsync()
        {
            await Task.Delay(50);
            return [.. (await readAsync()).Values.SelectMany(SinkGroup.Lines).Select(int.Parse).Order()];
        }
    }

    private static async Task ProduceAsync(TestKafka kafka)
    {
        await using var producer =
            new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, TransactionalId = "p" });
        await producer.InitTransactionsAsync();
        foreach (var first in new[] { -Records, 0 })
        {
            producer.BeginTransaction();
            await Task.WhenAll(Enumerable.Range(first, Records).Select(number =>
                producer.ProduceAsync(new ProducerRecord("t", null, Encoding.UTF8.GetBytes($"{number}"), number & 1))));
            await (first < 0 ? producer.AbortTransactionAsync() : producer.CommitTransactionAsync());
        }
    }
}
