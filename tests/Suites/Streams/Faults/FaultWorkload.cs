using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;

namespace StreamsSuite;

/// <summary>Produces the input and collects the committed output.</summary>
internal sealed class FaultWorkload(string bootstrap, int seed)
{
    public const int Partitions = 4;
    public static readonly string[] Inputs = ["orders", "payments"];
    public static readonly string[] Outputs = ["pairs", "totals", "baskets"];

    private const int Customers = 200;
    private const int OrdersPerRound = 10;
    private const int OrderIntervalMs = 10;
    private const int PaymentDelayOrders = 300;

    private readonly Dictionary<string, ConcurrentQueue<(string Key, string Value)>> output =
        Outputs.ToDictionary(static topic => topic, static _ => new ConcurrentQueue<(string, string)>());

    private readonly ConcurrentDictionary<TopicPartition, long> newestOutputMs = [];
    private readonly ConcurrentDictionary<TopicPartition, long> positions = [];
    private long inputTimeMs = DateTimeOffset.UtcNow.AddMinutes(-10).ToUnixTimeMilliseconds();

    public long InputTimeMs => Volatile.Read(ref inputTimeMs);

    public int OutputCount => output.Values.Sum(static records => records.Count);

    public static List<TopicPartition> PartitionsOf(params string[] topics) =>
        [.. topics.SelectMany(static _ => Enumerable.Range(0, Partitions), static (topic, number) => new TopicPartition(topic, number))];

    public IReadOnlyCollection<(string Key, string Value)> OutputOf(string topic) => output[topic];

    /// <summary>Returns whether every task of the first subtopology has committed results that are at most this old.</summary>
    public bool HasJoinedUpTo(long timeMs) => PartitionsOf("pairs").All(partition => newestOutputMs.GetValueOrDefault(partition) >= timeMs);

    public bool HasRead(OffsetListing end) => positions.GetValueOrDefault(end.Partition) >= end.Offset;

    public async Task<SequentialModel> ProduceAsync(CancellationToken stop)
    {
        await using var producer = new KafkaProducer(
            new ProducerOptions { BootstrapServers = bootstrap, RequestTimeoutMs = 5000, DeliveryTimeoutMs = 600_000 });
        var (random, orders, payments, sent) = (new Random(seed), new List<InputEvent>(), new List<InputEvent>(), new List<Task>());
        while (!stop.IsCancellationRequested)
        {
            for (var i = 0; i < OrdersPerRound; i++)
            {
                orders.Add(new InputEvent(random.Next(Customers), orders.Count, Interlocked.Add(ref inputTimeMs, OrderIntervalMs)));
                Send("orders", orders[^1]);

                // Payments arrive out of order, and often after their order's task has moved.
                var paid = orders[^random.Next(1, Math.Min(orders.Count, PaymentDelayOrders) + 1)];
                payments.Add(new InputEvent(paid.Customer, payments.Count, paid.TimeMs + random.Next(-3000, 500)));
                Send("payments", payments[^1]);
            }

            sent.RemoveAll(static delivery => delivery.IsCompletedSuccessfully);
            await Task.Delay(OrdersPerRound * OrderIntervalMs, CancellationToken.None);
        }

        // These orders match no payment, and close all earlier windows.
        for (var partition = 0; partition < Partitions; partition++)
        {
            Send("orders", new InputEvent(Customers, -1, InputTimeMs + (2 * FaultTopology.WindowMs)), partition);
        }

        await Task.WhenAll(sent);
        return new SequentialModel(orders, payments);

        void Send(string topic, InputEvent input, int? partition = null) => sent.Add(producer.ProduceAsync(
            new ProducerRecord(topic, $"{input.Customer}", $"{input.Id}") { TimestampMs = input.TimeMs, Partition = partition },
            CancellationToken.None));
    }

    public async Task CollectAsync(CancellationToken stop)
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = bootstrap,
            ReadCommitted = true,
            RequestTimeoutMs = 5000,
            AutoOffsetReset = AutoOffsetReset.None,
        });
        var partitions = PartitionsOf(Outputs);
        consumer.Assign(partitions.Select(static partition => KeyValuePair.Create(partition, 0L)));
        while (!stop.IsCancellationRequested)
        {
            if (await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(200), CancellationToken.None) is { } record)
            {
                output[record.Partition.Topic].Enqueue((record.KeyText!, record.ValueText!));
                newestOutputMs[record.Partition] = Math.Max(newestOutputMs.GetValueOrDefault(record.Partition), record.TimestampMs);
            }
            else
            {
                partitions.ForEach(partition => positions[partition] = consumer.PositionOf(partition) ?? 0);
            }
        }
    }
}
