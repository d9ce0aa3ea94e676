using ActorBroker.Client;

namespace ActorBroker.Testing.Tests;

[Collection(nameof(Alone))]
public sealed class SeededTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task One_seed_gives_one_trace()
    {
        var first = await SeededRun.RunAsync(Shop, seed: 7, faultRate: 0.25);
        for (var time = 0; time < 4; time++) // `benchmarks testing seeds` does it a thousand times
        {
            Assert.Equal(first, await SeededRun.RunAsync(Shop, seed: 7, faultRate: 0.25));
        }

        Assert.Contains(first, static line => line.Contains("lost", StringComparison.Ordinal));
        Assert.NotEqual(first, await SeededRun.RunAsync(Shop, seed: 8, faultRate: 0.25));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_failure_in_a_busy_process_names_that_cause()
    {
        using var stop = new CancellationTokenSource();
        var busy = new Thread(() =>
        {
            while (!stop.IsCancellationRequested)
            {
                Thread.SpinWait(1000);
            }
        });

        // Otherwise it inherits a pool thread's name, and the run ignores it.
        busy.Name = "busy";
        KafkaConsumer? consumer = null;

        var failure = await Record.ExceptionAsync(() => SeededRun.RunAsync(async run =>
        {
            busy.Start();
            consumer = run.Consumer("reader", "readers");
            await consumer.CommittedAsync([new("orders", 0)]).WaitAsync(TimeSpan.FromSeconds(3));
        }));
        await stop.CancelAsync();
        busy.Join();
        await consumer!.DisposeAsync();

        Assert.Contains("waiting for the process to be idle", Assert.IsType<SeededRunException>(failure).Message);
    }

    [Fact]
    public async Task No_group_waits_for_a_member_whose_id_was_lost()
    {
        var trace = await SeededRun.RunAsync(Shop, seed: 1329548978, faultRate: 0.2);

        Assert.Contains("reader hears JoinGroup MemberIdRequired", trace);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_failure_comes_again_from_its_trace()
    {
        static async Task Fail(SeededRun run)
        {
            await Shop(run);
            throw new InvalidOperationException("three apples were expected");
        }

        var failed = await Assert.ThrowsAsync<SeededRunException>(() => SeededRun.RunAsync(Fail, faultRate: 0.2));
        Assert.Contains($"seed {failed.Seed}", failed.Message);
        var before = await File.ReadAllLinesAsync(failed.TraceFile);

        var again = await Assert.ThrowsAsync<SeededRunException>(() => SeededRun.ReplayAsync(failed.TraceFile, Fail));
        Assert.Equal(before, await File.ReadAllLinesAsync(again.TraceFile));
        File.Delete(failed.TraceFile);
    }

    /// <summary>Two producers at the same time, one of them with transactions, and a group that reads what they wrote.</summary>
    private static async Task Shop(SeededRun run)
    {
        await run.Kafka.Admin.CreateTopicsAsync([new NewTopic("orders", 2)]);
        await using (var plain = run.Producer("plain"))
        await using (var payments = run.Producer("payments", "payments"))
        {
            await Task.WhenAll(Produce(plain), Pay(payments));
        }

        await using var consumer = run.Consumer("reader", "readers", readCommitted: true);
        await consumer.SubscribeAsync("orders");
        for (var record = 0; record < 8; record++)
        {
            Assert.NotNull(await consumer.ConsumeAsync(Eventually.Deadline));
        }

        await consumer.CommitAsync();
    }

    private static async Task Produce(KafkaProducer producer)
    {
        for (var i = 0; i < 4; i++)
        {
            await producer.ProduceAsync(new ProducerRecord("orders", $"{i}", "plain"));
        }
    }

    private static async Task Pay(KafkaProducer producer)
    {
        await producer.InitTransactionsAsync();
        for (var i = 0; i < 2; i++)
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(new ProducerRecord("orders", $"{i}", "paid"));
            await producer.ProduceAsync(new ProducerRecord("orders", $"{i + 1}", "paid"));
            await producer.CommitTransactionAsync();
        }
    }
}
