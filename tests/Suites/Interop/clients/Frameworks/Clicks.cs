using ActorBroker.Testing;
using ActorBroker.Client;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.State;
using Streamiz.Kafka.Net.Stream;
using Streamiz.Kafka.Net.Table;

/// <summary>A topology of Streamiz: clicks are joined with a table of users, and counted by country and minute.</summary>
internal static class Clicks
{
    private const string Minutes = "minutes";
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(45);

    public static async Task RunAsync()
    {
        await using var kafka = await TestKafka.StartAsync(o => o.Topic("users", 2).Topic("clicks", 2).Topic("counts", 2));
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord("users", "ann", "fr"));
        await producer.ProduceAsync(new ProducerRecord("users", "bob", "de"));

        var state = Directory.CreateTempSubdirectory("interop-topology.").FullName;
        using var stream = new KafkaStream(Build(), new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = "clicks", BootstrapServers = kafka.BootstrapServers, StateDir = state, AutoOffsetReset = Confluent.Kafka.AutoOffsetReset.Earliest, CommitIntervalMs = 50, ReplicationFactor = 1,
        });
        try
        {
            await stream.StartAsync();

            // The table is read before the clicks come: both topics are read in the order of time, as far as their records are there.
            await kafka.ExpectGroupAsync("clicks", group => group.Committed.Where(offset => offset.Key.Topic == "users").Sum(offset => offset.Value) == 2, Deadline);
            var minute = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 60_000 * 60_000;
            foreach (var (user, at) in new[] { ("ann", 0), ("bob", 1), ("ann", 2), ("nobody", 3), ("ann", 60_000) })
            {
                await producer.ProduceAsync(new ProducerRecord("clicks", user, "/") { TimestampMs = minute + at });
            }

            foreach (var expected in new[] { ("fr", $"{minute}=2"), ("de", $"{minute}=1"), ("fr", $"{minute + 60_000}=1") })
            {
                await kafka.ExpectAsync("counts", record => (record.KeyText, record.ValueText) == expected, Deadline);
            }

            var store = stream.Store(StoreQueryParameters.FromNameAndType(Minutes, QueryableStoreTypes.WindowStore<string, long>()));
            var kept = store.Fetch("fr", DateTimeOffset.FromUnixTimeMilliseconds(minute).UtcDateTime, DateTimeOffset.FromUnixTimeMilliseconds(minute + 60_000).UtcDateTime).ToList().Select(static one => one.Value);
            if (!kept.SequenceEqual([2L, 1L]))
            {
                throw new InvalidOperationException($"the store has {string.Join(", ", kept)} clicks of fr instead of 2, 1");
            }
        }
        finally
        {
            stream.Dispose();
            Directory.Delete(state, true);
        }
    }

    private static Topology Build()
    {
        var builder = new StreamBuilder();
        var users = builder.Table("users", InMemory.As<string, string>("countries"));
        builder.Stream<string, string>("clicks")
            .Join(users, static (_, country) => country)
            .GroupBy(static (_, country, _) => country)
            .WindowedBy(TumblingWindowOptions.Of(TimeSpan.FromMinutes(1)))
            .Count(InMemoryWindows.As<string, long>(Minutes).WithKeySerdes(new StringSerDes()).WithValueSerdes(new Int64SerDes()))
            .ToStream()
            .Map(static (window, count, _) => new KeyValuePair<string, string>(window.Key, $"{window.Window.StartMs}={count}"))
            .To<StringSerDes, StringSerDes>("counts");
        return builder.Build();
    }
}
