using System.Text;

namespace ActorBroker.Guarantees.Tests;

[Trait("Category", "Slow")]
public sealed class ClockTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public async Task A_transaction_that_starts_after_a_sleep_survives_a_restart()
    {
        await using var site = await Site.StartAsync(1, options => options.Topic("orders"));
        await using var producer = new KafkaProducer(new() { BootstrapServers = site.Kafka.BootstrapServers, TransactionalId = "billing" });
        await producer.InitTransactionsAsync();
        site.SkewClock(1, TimeSpan.FromHours(10));
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord("orders", "key", "paid"));

        await site.Entry.KillAsync();
        await site.Entry.StartAsync();
        await site.Kafka.OpenTransactionsAsync();
        await site.Kafka.SettleAsync();
        await producer.CommitTransactionAsync();

        Assert.Equal("paid", (await site.Kafka.ExpectAsync("orders", _ => true, Eventually.Deadline, committed: true)).ValueText);
    }

    [Fact]
    public async Task An_offset_that_is_committed_after_a_sleep_gets_its_whole_retention()
    {
        await using var site = await Site.StartAsync(1, options => options.Topic("orders"));
        await CommitAsync("old", 1);
        await CommitAsync("fresh", 1);
        site.SkewClock(1, TimeSpan.FromDays(9));
        await CommitAsync("fresh", 2);

        await site.Entry.KillAsync();
        await site.Entry.StartAsync();
        await Eventually.Holds(async () =>
        {
            site.Kafka.Advance(TimeSpan.FromMinutes(10));
            await site.Kafka.SettleAsync();
            return await site.Admin.ListGroupOffsetsAsync("old") is [];
        });

        Assert.Equal(2, Assert.Single(await site.Admin.ListGroupOffsetsAsync("fresh")).Offset);

        Task CommitAsync(string group, long offset) =>
            site.Admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, OffsetAndMetadata> { [Orders] = new(offset) });
    }

    [Fact]
    public async Task A_wrong_clock_neither_deletes_nor_misdates_restore_points()
    {
        var store = Directory.CreateTempSubdirectory("points-");
        await using (var site = await Site.StartAsync(
            3, options => options.Topic("orders").Config("backup.store", store.FullName).Config("backup.interval", "1s")))
        {
            await Eventually.Holds(() => Points().Count > 0);
            await site.LeadAllAsync(2);
            await site.UntilClocksAreCheckedAsync();
            var before = Points();
            site.SkewClock(2, TimeSpan.FromDays(4000));
            await Eventually.Holds(() => Points().Except(before).Count() >= 4);

            Assert.Subset(Points(), before);
            Assert.All(Points(), point => Assert.True(string.CompareOrdinal(point, $"{DateTime.UtcNow.Year + 2}") < 0, point));
        }

        store.Delete(recursive: true);

        HashSet<string> Points() =>
        [
            .. store.GetDirectories().SelectMany(series => series.GetDirectories("points"))
                .SelectMany(points => points.GetFiles("*.json")).Select(file => file.Name),
        ];
    }

    [Fact]
    public async Task Every_replica_retains_a_scheduled_record_from_its_delivery_time()
    {
        await using var kafka = await TestKafka.StartAsync(options => options.Topic("orders", 1, 3).Topic("other", 1, 3).Brokers = 3);
        await using var site = new Site(kafka);
        Assert.True(await site.TrySetAsync(new(ConfigResourceType.Group, "workers"), "share.delivery.time.header.name", "due"));
        await site.Admin.ShareGroups.AlterOffsetsAsync("workers", new Dictionary<TopicPartition, long> { [Orders] = 0 });
        await using var producer = new KafkaProducer(new() { BootstrapServers = kafka.BootstrapServers });
        foreach (var topic in (string[])["orders", "other"])
        {
            var due = Encoding.UTF8.GetBytes($"{kafka.Now.AddDays(30):O}");
            await producer.ProduceAsync(new ProducerRecord(topic, "key", "reminder") { Headers = [new("due", due)] });
        }

        await ExpireAsync("other", TimeSpan.FromDays(31));
        foreach (var node in kafka.Nodes)
        {
            await site.LeadAllAsync(node.Id);
            Assert.Equal("reminder", await site.ReadAllAsync("orders"));
        }

        await ExpireAsync("orders", TimeSpan.FromDays(7));

        Task ExpireAsync(string topic, TimeSpan after)
        {
            kafka.Advance(after);
            return Eventually.Holds(async () =>
            {
                kafka.Advance(TimeSpan.FromSeconds(10));
                return await site.OffsetOfAsync(topic, OffsetSpec.Earliest) == 1;
            });
        }
    }
}
