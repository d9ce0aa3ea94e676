using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Client.Hosting;
using ActorBroker.Harness;
using ActorBroker.Model.Options;
using ActorBroker.Node;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Benchmarks;

/// <summary>
/// The verb <c>hosted-consumer</c>: the throughput of a hosted consumer on one partition with many keys, from the first
/// handler call to the last. It fails if a key is out of order or the offsets are not committed.
/// </summary>
internal static class HostedConsumerBenchmark
{
    private const string Topic = "jobs";
    private const int Records = 50_000;
    private const int Keys = 10_000;
    private const int Rounds = 3;

    public static int Run()
    {
        var directory = Scratch.Create("hosted-");
        var port = FreePorts.One();
        var node = BrokerNode.StartAsync(new BrokerOptions
        {
            Listeners = [new ListenerOptions { Port = port }],
            Storage = new StorageOptions { DataDirs = [directory.FullName] },
            Groups = new GroupOptions { InitialRebalanceDelayMs = 0, OffsetsTopicPartitions = 1 },
        }).Result;
        try
        {
            node.Ready.Wait();
            var properties = new Dictionary<string, string>
            {
                ["bootstrap.servers"] = $"127.0.0.1:{port}", ["auto.offset.reset"] = "earliest",
            };
            ProduceAsync(new KafkaClients(properties)).Wait();
            Console.WriteLine($"{Environment.ProcessorCount} cores; {Records} records of 100 bytes, {Keys} random keys, one partition");
            foreach (var (waitMs, concurrency) in ((int, int)[])[(10, 256), (0, 1)])
            {
                var rounds = Figures.Measure(Rounds, () => ConsumeAsync(properties, waitMs, concurrency).Result);
                Figures.Report($"{waitMs} ms handler, concurrency {concurrency}", "records/s", rounds);
            }

            return 0;
        }
        finally
        {
            node.StopAsync().Wait();
            directory.Delete(recursive: true);
        }
    }

    private static async Task ProduceAsync(KafkaClients clients)
    {
        using var admin = clients.CreateAdmin();
        await admin.CreateTopicsAsync([new NewTopic(Topic, 1)]);
        await using var producer = clients.CreateProducer();
        var (random, value) = (new Random(1), new string('x', 100));
        await Task.WhenAll(Enumerable.Range(0, Records).Select(_ => producer.ProduceAsync(new(Topic, $"{random.Next(Keys)}", value))));
    }

    private static async Task<double> ConsumeAsync(Dictionary<string, string> properties, int waitMs, int concurrency)
    {
        var (group, nextOffsets) = (Guid.NewGuid().ToString(), new long[Keys]);
        var done = new TaskCompletionSource<TimeSpan>(TaskCreationOptions.RunContinuationsAsynchronously);
        var (started, handled) = (0L, 0);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorBrokerClient(properties)
            .AddActorBrokerConsumer(options => (options.GroupId, options.Topics, options.MaxConcurrency) = (group, [Topic], concurrency))
            .Handle(RecordDeserializers.Utf8, async (record, _, cancellation) =>
            {
                Interlocked.CompareExchange(ref started, Stopwatch.GetTimestamp(), 0);
                await Task.Delay(waitMs, cancellation);
                if (Interlocked.Exchange(ref nextOffsets[int.Parse(record.KeyText!)], record.Offset + 1) > record.Offset)
                {
                    done.TrySetException(new InvalidOperationException($"Offset {record.Offset} is out of order."));
                }

                if (Interlocked.Increment(ref handled) == Records)
                {
                    done.TrySetResult(Stopwatch.GetElapsedTime(started));
                }
            });
        using var host = builder.Build();
        await host.StartAsync();
        var elapsed = await done.Task.WaitAsync(TimeSpan.FromMinutes(5));
        await host.StopAsync();
        using var admin = new KafkaClients(properties).CreateAdmin();
        return await admin.ListGroupOffsetsAsync(group) is [{ Offset: Records }]
            ? Records / elapsed.TotalSeconds
            : throw new InvalidOperationException("The consumer did not commit all records.");
    }
}
